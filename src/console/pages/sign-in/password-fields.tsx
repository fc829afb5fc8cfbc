import type { JSX } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Icon } from '../../components/icon.tsx'
import { signInTexts } from './texts.ts'
import { isWeakPassword } from '../../../core/auth/weak-passwords.ts'

type InputProps = Pick<
  JSX.IntrinsicElements['input'],
  'id' | 'name' | 'autocomplete' | 'minLength' | 'maxLength'
>

/** A required password input with a button that reveals the text. */
export function PasswordInput({
  value,
  onType,
  error = '',
  ...attributes
}: InputProps & { value: string; onType: (text: string) => void; error?: string }) {
  const [isShown, setShown] = useState(false)
  const input = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => input.current?.setCustomValidity(error), [error])
  const onInput = (): void => onType(input.current?.value ?? '')
  const field = { ...attributes, ref: input, required: true, spellcheck: false, value, onInput }
  return (
    <div class="with">
      {isShown ? <input type="text" {...field} /> : <input type="password" {...field} />}
      <button
        type="button"
        class="icon"
        aria-label={signInTexts().show}
        aria-pressed={isShown}
        onClick={() => setShown(!isShown)}
      >
        <Icon name="eye" />
      </button>
    </div>
  )
}

/**
 * Dialog fields in which users type their own new password twice. The form value is named `next`.
 * The form cannot be submitted while the two differ.
 */
export function NewPasswordFields() {
  const texts = signInTexts()
  const id = useId()
  const [password, setPassword] = useState('')
  const [repeated, setRepeated] = useState('')
  return (
    <>
      <div class="asked">
        <label for={id}>{texts.newPassword}</label>
        <PasswordInput
          id={id}
          name="next"
          autocomplete="new-password"
          minLength={8}
          maxLength={256}
          value={password}
          onType={setPassword}
        />
      </div>
      <WeakPasswordNote password={password} />
      <div class="asked">
        <label for={`${id}-repeated`}>{texts.repeatPassword}</label>
        <PasswordInput
          id={`${id}-repeated`}
          autocomplete="new-password"
          value={repeated}
          error={repeated === password ? '' : texts.mismatch}
          onType={setRepeated}
        />
      </div>
    </>
  )
}

/** Warns of a very common password, once the password is long enough to be accepted. */
export function WeakPasswordNote({ password }: { password: string }) {
  if (password.length < 8 || !isWeakPassword(password)) return null
  return (
    <p class="note bad" role="status">
      {signInTexts().weakPassword}
    </p>
  )
}
