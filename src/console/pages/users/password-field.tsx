import { useState } from 'preact/hooks'
import { Copyable } from '../../components/copyable.tsx'
import { FormField } from '../../components/form-dialog.tsx'
import { shellTexts } from '../../foundation/texts.ts'
import { usersTexts } from './texts.ts'
import { WeakPasswordNote } from '../sign-in/password-fields.tsx'

/** The number of random bytes in a generated password, the same as in `cairn user`. */
const PASSWORD_BYTES = 15

/**
 * An input prefilled with a generated password, shown in plain text so that it can be passed on.
 */
export function GeneratedPasswordField() {
  const texts = usersTexts()
  const [text, setText] = useState(makePassword)
  return (
    <>
      <FormField
        label={texts.password}
        class="mono"
        name="password"
        required
        minLength={8}
        maxLength={256}
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <WeakPasswordNote password={text} />
      <p class="faint">
        {shellTexts().copyNow} <Copyable text={text} isShown />
      </p>
    </>
  )
}

function makePassword(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(PASSWORD_BYTES))
  return btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
}
