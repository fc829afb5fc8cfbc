import { ApiRequestError, callRoute } from '../../api/client.ts'
import { signIn } from '../../api/me.ts'
import { toast } from '../../foundation/toast.tsx'
import { FormField, FormDialog, type FormValues } from '../../components/form-dialog.tsx'
import { NewPasswordFields } from './password-fields.tsx'
import { signInTexts } from './texts.ts'

/**
 * A dialog in which users change their own password. The change revokes all of their sessions, so
 * the dialog then signs in with the new password.
 */
export function ChangePasswordDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const texts = signInTexts()
  const save = async ({ old = '', next = '' }: FormValues): Promise<void> => {
    const params = { username: name, oldPassword: old, newPassword: next }
    try {
      await callRoute('PUT /users/password', params)
    } catch (error) {
      const isWrong = error instanceof ApiRequestError && error.status === 403
      throw isWrong ? new Error(texts.wrongCurrent) : error
    }
    await signIn(name, next)
    toast(texts.changed)
  }
  return (
    <FormDialog
      name="change-password"
      title={texts.change}
      confirmText={texts.submit}
      save={save}
      onClose={onClose}
    >
      <p class="quiet">{texts.endsOthers}</p>
      <input hidden readOnly name="username" autocomplete="username" value={name} />
      <FormField
        label={texts.currentPassword}
        name="old"
        type="password"
        required
        autocomplete="current-password"
      />
      <NewPasswordFields />
    </FormDialog>
  )
}
