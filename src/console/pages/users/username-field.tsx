import { FormField } from '../../components/form-dialog.tsx'
import { usersTexts } from './texts.ts'

/** The input for the name of a new user. The form value is named `name`. */
export function UsernameField({ defaultValue = '' }: { defaultValue?: string }) {
  const texts = usersTexts()
  return (
    <FormField
      label={texts.name}
      name="name"
      required
      pattern="[\p{L}\p{M}\p{N}_.@\-]+"
      maxLength={64}
      title={texts.nameRule}
      autocapitalize="none"
      spellcheck={false}
      defaultValue={defaultValue}
    />
  )
}
