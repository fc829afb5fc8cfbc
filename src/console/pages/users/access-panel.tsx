import { useState } from 'preact/hooks'
import type {
  AccessResponse,
  RoleJson,
  AccessRecordJson,
  User,
} from '../../../api/administration.ts'
import { callRoute, type ApiRequestError } from '../../api/client.ts'
import { loadMe, me, namespaceLabel, signIn, wantsSignIn } from '../../api/me.ts'
import { toast } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { FormDialog, type FormValues } from '../../components/form-dialog.tsx'
import { namespaceOptions } from '../../components/select.tsx'
import { Panel } from '../../components/panel.tsx'
import type { FormPreview } from '../../components/preview.ts'
import { NewPasswordFields } from '../sign-in/password-fields.tsx'
import { ADMIN_ROLE_NAME, createUser } from './actions.ts'
import { extendedBuiltInRoles } from './role-fields.tsx'
import { RolePermissions } from './user-page.tsx'
import { UsernameField } from './username-field.tsx'
import { accessTexts } from './texts.ts'
import { recentAccesses, AccessRecordList } from './access-log.tsx'

interface Props {
  readonly access: AccessResponse
  /** Set if the latest request has failed, so that `access` is out of date. */
  readonly refusal: ApiRequestError | undefined
  readonly users: readonly User[]
  readonly roles: readonly RoleJson[]
  readonly refetch: () => void
}

/** Shows where authentication is required and lets an administrator change it. */
export function AccessPanel({ access, refusal, users, roles, refetch }: Props) {
  const texts = accessTexts()
  const [open, setOpen] = useState<'close' | 'open'>()
  const { open: isOpen, closedNamespaces, anonymousRoles } = access
  const extraRoles = anonymousRoles.filter((role) => role !== 'metrics')
  // Reading metrics is harmless, but an older release may have added permissions to that role.
  const extended = new Set(extendedBuiltInRoles(roles).map(({ role }) => role))
  const shownRoles = anonymousRoles.filter((role) => role !== 'metrics' || extended.has(role))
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
        <p>{describeMode(access)}</p>
        {!isOpen && shownRoles.length > 0 && (
          <div class="quiet">
            {texts.anonymous}
            {shownRoles.map((role) => (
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
          refusal={refusal}
          users={users}
          what={open}
          refetch={refetch}
          onClose={() => setOpen(undefined)}
        />
      )}
    </Panel>
  )
}

/** Says where authentication is required. */
function describeMode({ open, closedNamespaces, anonymousRoles, gaps }: AccessResponse): string {
  const texts = accessTexts()
  if (open) return texts.disabled
  if (closedNamespaces !== null) {
    const mode = texts.partly(closedNamespaces.map(namespaceLabel))
    return gaps.length === 0 ? mode : `${mode} ${texts.hasAnonymousRoles}`
  }
  // Disabling authentication for one namespace gives anonymous clients its role `writer`.
  const opened = anonymousRoles.flatMap((role) => /^writer@(.+)$/.exec(role)?.[1] ?? [])
  if (opened.length > 0) return texts.enabledExcept(opened.map(namespaceLabel))
  const hasRoles = anonymousRoles.some((role) => role !== 'metrics')
  return hasRoles ? `${texts.enabled} ${texts.hasAnonymousRoles}` : texts.enabled
}

interface ChangeProps extends Omit<Props, 'roles'> {
  readonly what: 'close' | 'open'
  readonly onClose: () => void
}

/**
 * A dialog that enables or disables authentication and previews the effect for the chosen scope.
 * If no administrator could sign in afterwards, it creates one and signs in as that user.
 */
function AuthModeDialog({ access, refusal, users, what, refetch, onClose }: ChangeProps) {
  const texts = accessTexts()
  const [scope, setScope] = useState('')
  const isEnabling = what === 'close'
  // Fixed while the dialog is open, so that a reloaded user list does not remove the fields.
  const [needsAdmin] = useState(isEnabling && !users.some(canAdminister))
  const [created, setCreated] = useState<FormValues>()
  const save = async (values: FormValues): Promise<void> => {
    // A retry after a failure must not create the administrator again.
    const { name = '', next: password = '' } = created ?? values
    if (needsAdmin && created === undefined) {
      await createUser(name, password, ADMIN_ROLE_NAME)
      setCreated(values)
    }
    await callRoute(isEnabling ? 'POST /access/close' : 'POST /access/open', { namespaceId: scope })
    // If this fails, the console shows the sign-in form.
    if (needsAdmin) await signIn(name, password).catch(() => undefined)
    const label = scope === '' ? '' : namespaceLabel(scope)
    toast(isEnabling ? texts.isEnabled(label) : texts.isDisabled(label))
    await loadMe()
    // Only an anonymous user loses the right to see this page, and must sign in to go on.
    if (me.value?.isAdmin === true) refetch()
    else wantsSignIn.value = true
  }
  // An old response cannot tell which clients rely on anonymous access now.
  const failedPreview: FormPreview | undefined =
    isEnabling && refusal !== undefined
      ? { preview: { outcome: 'failed', error: refusal }, report: {}, retry: refetch }
      : undefined
  return (
    <FormDialog
      name="authentication"
      isDestructive={!isEnabling}
      title={isEnabling ? texts.enableTitle : texts.disableTitle}
      confirmText={isEnabling ? texts.confirmEnable : texts.confirmDisable}
      preview={failedPreview}
      save={save}
      onClose={onClose}
    >
      <label class="asked">
        {texts.scope}
        <select value={scope} onChange={({ currentTarget }) => setScope(currentTarget.value)}>
          <option value="">{texts.everywhere}</option>
          {namespaceOptions(me.value?.namespaces ?? [])}
        </select>
      </label>
      <div class="effect">
        {isEnabling ? (
          failedPreview === undefined && <LockoutPreview access={access} scope={scope} />
        ) : (
          <p>
            {scope === ''
              ? texts.disableAllWarning
              : texts.disableOneWarning(namespaceLabel(scope))}
          </p>
        )}
        {needsAdmin && <p class="note">{texts.firstAdmin}</p>}
        {isEnabling && !needsAdmin && me.value?.name === null && <p>{texts.signInRequired}</p>}
      </div>
      {needsAdmin && created === undefined && (
        <>
          <UsernameField defaultValue={users.some(({ name }) => name === 'admin') ? '' : 'admin'} />
          <NewPasswordFields />
        </>
      )}
    </FormDialog>
  )
}

/** Returns true for an administrator who has a password or is the signed-in user. */
function canAdminister({ name, roles, password }: User): boolean {
  return roles.includes(ADMIN_ROLE_NAME) && (password || name === me.value?.name)
}

function LockoutPreview({ access, scope }: { access: AccessResponse; scope: string }) {
  const texts = accessTexts()
  const lockedOut = lockedOutClients(access, scope)
  const { silentMembers } = access
  return (
    <>
      <p>{lockedOut.length === 0 ? texts.noneLockedOut : texts.lockedOut(lockedOut.length)}</p>
      <AccessRecordList uses={lockedOut} />
      {silentMembers.length > 0 && <p class="note warn">{texts.incomplete(silentMembers)}</p>}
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
