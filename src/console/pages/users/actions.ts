import type { PermissionJson, User } from '../../../api/administration.ts'
import { callRoute } from '../../api/client.ts'
import { loadMe, me } from '../../api/me.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import { usersTexts } from './texts.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

export const ADMIN_ROLE_NAME = 'admin'

export async function createUser(name: string, password: string, role: string): Promise<void> {
  const isAdmin = role === ADMIN_ROLE_NAME
  await callRoute('POST /users', {
    username: name,
    password,
    admin: isAdmin,
    role: isAdmin ? undefined : role,
  })
  toast(usersTexts().created(name))
}

export async function setPassword(
  { name, passwordVersion }: User,
  password: string,
): Promise<void> {
  const expected = JSON.stringify({ passwordVersion })
  await callRoute('PUT /users/password', { username: name, newPassword: password, expected })
  toast(usersTexts().passwordSet(name))
}

/** Creates an API key and returns it. The key cannot be retrieved later. */
export async function submitNewKey(name: string, note: string, days: string): Promise<string> {
  const params = { username: name, desc: note, days: unchecked(days) }
  return (await callRoute('POST /users/keys', params)).key
}

/** Revokes an API key after confirmation. `label` names the key in the dialog. */
export async function removeKey(name: string, id: string, label: string): Promise<void> {
  const texts = usersTexts()
  const isConfirmed = await confirmDialog({
    title: texts.removeKeyTitle(label),
    text: texts.removeKeyText,
    confirmText: texts.removeKey,
  })
  if (!isConfirmed) return
  const removing = callRoute('DELETE /users/keys', { username: name, id })
  if (await toastOnError(removing)) toast(texts.keyRemoved)
}

/** Deletes a user after confirmation. Returns true if the user was deleted. */
export async function removeUser(name: string): Promise<boolean> {
  const texts = usersTexts()
  const isConfirmed = await confirmDialog({
    title: texts.removeTitle(name),
    text: name === me.value?.name ? texts.removeOwnText : texts.removeText,
    confirmText: texts.remove,
  })
  if (!isConfirmed) return false
  if (!(await toastOnError(callRoute('DELETE /users', { username: name })))) return false
  toast(texts.removed(name))
  if (name === me.value?.name) await loadMe()
  return true
}

export async function submitRoleGrant(name: string, role: string): Promise<void> {
  await callRoute('POST /roles/users', { username: name, role })
  toast(usersTexts().granted(name, role))
}

/** Revokes a role and offers an undo. Calls `refetch` after the change and after an undo. */
export async function submitRoleRevoke(
  name: string,
  role: string,
  refetch: () => void,
): Promise<void> {
  if (role === ADMIN_ROLE_NAME && !(await confirmLosingAdmin(name))) return
  if (!(await toastOnError(callRoute('DELETE /roles/users', { username: name, role })))) return
  const undo = (): void => void toastOnError(submitRoleGrant(name, role)).then(refetch)
  if (name === me.value?.name) await loadMe()
  // Only an administrator can grant the role again.
  toast(usersTexts().revoked(name, role), me.value?.isAdmin === true ? undo : undefined)
  refetch()
}

export async function submitPermissionGrant(
  role: string,
  { resource, action }: PermissionJson,
): Promise<void> {
  await callRoute('POST /roles/rights', { role, resource, action: unchecked(action) })
  toast(usersTexts().permissionAdded(role))
}

export async function submitPermissionRevoke(
  role: string,
  permission: PermissionJson,
  refetch: () => void,
): Promise<void> {
  const { resource, action } = permission
  if (
    !(await toastOnError(
      callRoute('DELETE /roles/rights', { role, resource, action: unchecked(action) }),
    ))
  )
    return
  const undo = (): void => void toastOnError(submitPermissionGrant(role, permission)).then(refetch)
  toast(usersTexts().permissionRevoked(role), undo)
  refetch()
}

/**
 * Shows a confirmation dialog if the signed-in user is about to lose their own administrator role,
 * which they cannot restore themselves. Returns false if the user cancels.
 */
async function confirmLosingAdmin(name: string): Promise<boolean> {
  const { value } = me
  if (name !== value?.name || value.isOpen) return true
  const { revokeOwnTitle, revokeOwnText, proceed } = usersTexts()
  return confirmDialog({ title: revokeOwnTitle, text: revokeOwnText, confirmText: proceed })
}
