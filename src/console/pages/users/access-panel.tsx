import { useState } from 'preact/hooks'
import type {
  AccessResponse,
  RoleJson,
  AccessRecordJson,
  User,
} from '../../../api/administration.ts'
import { apiSend } from '../../api/client.ts'
import { loadMe, me } from '../../api/me.ts'
import { toast } from '../../shell/toast.tsx'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { Panel } from '../../components/panel.tsx'
import { ADMIN_ROLE_NAME } from './actions.ts'
import { RolePermissions } from './user-page.tsx'
import { accessTexts } from './texts.ts'
import { recentAccesses, AccessRecordList } from './access-log.tsx'

interface Props {
  readonly access: AccessResponse
  readonly users: readonly User[]
  readonly roles: readonly RoleJson[]
  readonly refetch: () => void
}

/** Shows where authentication is required and lets an administrator change it. */
export function AccessPanel({ access, users, roles, refetch }: Props) {
  const texts = accessTexts()
  const [open, setOpen] = useState<'close' | 'open'>()
  const { open: isOpen, closedNamespaces, anonymousRoles } = access
  const extraRoles = anonymousRoles.filter((role) => role !== 'metrics')
  const denied = recentAccesses(access.refused, access.now)
  const isEnforced = !isOpen && closedNamespaces === null && extraRoles.length === 0
  const close = () => setOpen('close')
  return (
    <Panel
      title={texts.title}
      end={
        <>
          {!isEnforced && <Button variant="small" text={texts.enable} onClick={close} />}{' '}
          {!isOpen && (
            <Button variant="small" text={texts.disable} onClick={() => setOpen('open')} />
          )}
        </>
      }
    >
      <div class="access">
        <p>
          {isOpen
            ? texts.disabled
            : closedNamespaces
              ? texts.partly(closedNamespaces)
              : texts.enabled}
        </p>
        {!isOpen && extraRoles.length > 0 && (
          <div class="quiet">
            {texts.anonymous}
            {extraRoles.map((role) => (
              <RolePermissions key={role} role={role} roles={roles} />
            ))}
          </div>
        )}
        {denied.length > 0 && (
          <div class="effect">
            <p>{texts.denied}</p>
            <AccessRecordList uses={denied} />
          </div>
        )}
      </div>
      {open !== undefined && (
        <AuthModeDialog
          access={access}
          users={users}
          what={open}
          refetch={refetch}
          onClose={() => setOpen(undefined)}
        />
      )}
    </Panel>
  )
}

interface ChangeProps extends Omit<Props, 'roles'> {
  readonly what: 'close' | 'open'
  readonly onClose: () => void
}

/**
 * A dialog that enables or disables authentication and previews the effect for the chosen scope.
 */
function AuthModeDialog({ access, users, what, refetch, onClose }: ChangeProps) {
  const texts = accessTexts()
  const [scope, setScope] = useState('')
  const isEnabling = what === 'close'
  const save = async (): Promise<void> => {
    await apiSend('POST', `cairn/v1/access/${what}`, { namespaceId: scope })
    toast(isEnabling ? texts.isEnabled : texts.isDisabled)
    await loadMe()
    // An anonymous user now gets the sign-in page, so only administrators refetch.
    if (me.value?.isAdmin === true) refetch()
  }
  return (
    <FormDialog
      title={isEnabling ? texts.enableTitle : texts.disableTitle}
      confirmText={isEnabling ? texts.confirmEnable : texts.confirmDisable}
      save={save}
      onClose={onClose}
    >
      <label class="asked">
        {texts.scope}
        <select value={scope} onChange={({ currentTarget }) => setScope(currentTarget.value)}>
          <option value="">{texts.everywhere}</option>
          {me.value?.namespaces.map(({ id }) => (
            <option key={id} value={id}>
              {id}
            </option>
          ))}
        </select>
      </label>
      <div class="effect">
        {isEnabling ? (
          <LockoutPreview access={access} users={users} place={scope} />
        ) : (
          <p>{scope === '' ? texts.disableAllWarning : texts.disableOneWarning(scope)}</p>
        )}
      </div>
    </FormDialog>
  )
}

function LockoutPreview({
  access,
  users,
  place: scope,
}: Pick<Props, 'access' | 'users'> & { place: string }) {
  const texts = accessTexts()
  const lockedOut = lockedOutClients(access, scope)
  const hasAdmin = users.some(
    ({ roles, password, keys }) => roles.includes(ADMIN_ROLE_NAME) && (password || keys.length > 0),
  )
  return (
    <>
      <p>{lockedOut.length === 0 ? texts.noneLockedOut : texts.lockedOut(lockedOut.length)}</p>
      <AccessRecordList uses={lockedOut} />
      {!hasAdmin && <p class="note warn">{texts.noAdmin}</p>}
      {hasAdmin && me.value?.name === null && <p>{texts.signInRequired}</p>}
    </>
  )
}

/**
 * Returns the recently active applications that would be locked out if authentication were enabled
 * for `scope`. `scope` is a namespace ID, or '' for the whole server. Browsers and read-only CLI
 * requests are omitted, because their users can sign in.
 */
function lockedOutClients(
  { now, open, onlyByAnonymous }: AccessResponse,
  scope: string,
): readonly AccessRecordJson[] {
  return recentAccesses(onlyByAnonymous, now).filter(({ namespace, program, does }) => {
    // Server-wide requests need authentication as soon as any namespace does.
    const isInScope = scope === '' || namespace === scope || (open && namespace === null)
    const isInteractive = program.startsWith('Mozilla') || (program === 'cairn' && does === 'reads')
    return isInScope && !isInteractive
  })
}
