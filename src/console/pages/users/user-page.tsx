import { useState } from 'preact/hooks'
import type { AccessResponse, PermissionJson, RoleJson, User } from '../../../api/administration.ts'
import { useQuery } from '../../api/use-query.ts'
import { deferredGoTo, linkTo } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { FormField, FormDialog, type FormValues } from '../../components/form-dialog.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { SecretDialog } from '../../components/secret-dialog.tsx'
import { DataTable } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import {
  ADMIN_ROLE_NAME,
  submitRoleGrant,
  submitNewKey,
  removeKey,
  removeUser,
  setPassword,
  submitRoleRevoke,
} from './actions.ts'
import { GeneratedPasswordField } from './password-field.tsx'
import { RoleFields, roleFromForm } from './role-fields.tsx'
import { usersTexts } from './texts.ts'
import { permissionLabel, roleLabel } from './permission-labels.ts'
import { callRoute, isStaleWrite } from '../../api/client.ts'
import { CredentialClients } from './credential-clients.tsx'

/**
 * A built-in role that every caller has while only some namespaces require authentication. It
 * grants access to the remaining namespaces.
 */
const STILL_OPEN_ROLE = 'still-open'

type DialogKind = 'role' | 'password' | 'key'

/** The page of one account, with its permissions by role and its credentials. */
export function UserPage({ name }: { name: string }) {
  const texts = usersTexts()
  const users = useQuery('GET /users', { username: name })
  const roles = useQuery('GET /roles')
  const access = useQuery('GET /access')
  const [open, setOpen] = useState<DialogKind>()
  const user = users.value?.[0]
  const refetch = (): void => {
    users.refetch()
    roles.refetch()
  }
  const remove = async (): Promise<void> => {
    const navigate = deferredGoTo()
    if (await removeUser(name)) navigate(['people'])
  }
  return (
    <>
      <PageHeader title={name} trail={<a href={linkTo(['people'])}>{texts.title}</a>}>
        {user !== undefined && (
          <div class="actions">
            <Button text={texts.remove} onClick={remove} />
          </div>
        )}
      </PageHeader>
      <QueryResult query={users}>
        {([account]) =>
          account !== undefined && (
            <div class="stack">
              <PermissionsPanel
                user={account}
                roles={roles.value ?? []}
                everybody={access.value === undefined ? [] : publicRoles(access.value)}
                refetch={refetch}
                onGrant={() => setOpen('role')}
              />
              <CredentialsPanel user={account} refetch={refetch} setOpen={setOpen} />
            </div>
          )
        }
      </QueryResult>
      {open !== undefined && user !== undefined && (
        <Dialog
          open={open}
          user={user}
          roles={roles.value ?? []}
          refetch={refetch}
          onClose={() => setOpen(undefined)}
        />
      )}
    </>
  )
}

/** Returns the roles that every caller has, even without signing in. */
function publicRoles({
  open,
  closedNamespaces,
  anonymousRoles,
}: AccessResponse): readonly string[] {
  if (open) return [ADMIN_ROLE_NAME]
  return closedNamespaces === null ? anonymousRoles : [STILL_OPEN_ROLE, ...anonymousRoles]
}

interface PermissionsProps {
  readonly user: User
  readonly roles: readonly RoleJson[]
  /** The roles that every caller has, even without signing in. */
  readonly everybody: readonly string[]
  readonly refetch: () => void
  readonly onGrant: () => void
}

function PermissionsPanel({ user, roles, everybody, refetch, onGrant }: PermissionsProps) {
  const texts = usersTexts()
  const { name } = user
  return (
    <Panel
      title={texts.permissionsOf(name)}
      end={<Button variant="small" text={texts.grantRole} onClick={onGrant} />}
    >
      <div class="scroll">
        <DataTable heads={[texts.permission, texts.source, [texts.revoke, 'hidden']]}>
          {user.roles.map((role) => (
            <tr key={role}>
              <td class="lines long">
                <RolePermissions role={role} roles={roles} />
              </td>
              <td>
                <span class="tag long role" title={role}>
                  {roleLabel(role)}
                </span>
              </td>
              <td class="num">
                <Button
                  variant="small plain"
                  text={texts.revoke}
                  label={texts.revokeRole(role)}
                  ignoresSecondClick
                  onClick={() => submitRoleRevoke(name, role, refetch)}
                />
              </td>
            </tr>
          ))}
          {everybody.map((role) => (
            <tr key={`everybody ${role}`}>
              <td class="lines long">
                <RolePermissions role={role} roles={roles} />
              </td>
              <td class="quiet" colSpan={2}>
                {texts.everyone}
              </td>
            </tr>
          ))}
        </DataTable>
      </div>
    </Panel>
  )
}

/** Describes the permissions of a role in words. */
export function RolePermissions({ role, roles }: { role: string; roles: readonly RoleJson[] }) {
  const texts = usersTexts()
  if (role === ADMIN_ROLE_NAME) return <>{texts.fullAccess}</>
  const permissions: readonly PermissionJson[] =
    roles.find((entry) => entry.role === role)?.rights ?? []
  const isMetrics = role === 'metrics'
  if (permissions.length === 0 && !isMetrics)
    return <span class="faint">{texts.noPermissions}</span>
  return (
    <>
      {isMetrics && <div>{texts.metrics}</div>}
      {permissions.map((permission) => (
        <div key={permission.resource + permission.action}>{permissionLabel(permission)}</div>
      ))}
    </>
  )
}

interface CredentialsProps {
  readonly user: User
  readonly refetch: () => void
  readonly setOpen: (open: DialogKind) => void
}

function CredentialsPanel({ user, refetch, setOpen }: CredentialsProps) {
  const texts = usersTexts()
  const { name, password, keys } = user
  const uses = useQuery('GET /users/clients', { username: name })
  const openPassword = (): void => setOpen('password')
  return (
    <section class="panel">
      <header>
        <h2>{texts.credentials}</h2>
        <span class="end">
          <Button variant="small" text={texts.newPassword} onClick={openPassword} />{' '}
          <Button variant="small" text={texts.newKey} onClick={() => setOpen('key')} />
        </span>
      </header>
      <DataTable>
        <tr>
          <td colSpan={3}>
            {password ? texts.hasPassword : texts.noPassword}
            <CredentialClients uses={uses.value} keyId="" />
          </td>
        </tr>
        {keys.map(({ id, note, ends }) => (
          <tr key={id}>
            <td>
              <span class="mono">cairn_{id}…</span> <span class="quiet long">{note}</span>
              <CredentialClients uses={uses.value} keyId={id} />
            </td>
            <td class="quiet narrow">
              {ends === null ? (
                texts.neverExpires
              ) : (
                <>
                  {texts.expires} <Time at={ends} />
                </>
              )}
            </td>
            <td class="num">
              <Button
                variant="small plain"
                text={texts.removeKey}
                label={texts.removeKeyOf(note || id)}
                onClick={() => removeKey(name, id, note || id).then(refetch)}
              />
            </td>
          </tr>
        ))}
      </DataTable>
    </section>
  )
}

interface DialogProps {
  readonly open: DialogKind
  readonly user: User
  readonly roles: readonly RoleJson[]
  readonly refetch: () => void
  readonly onClose: () => void
}

function Dialog({ open, user, roles, refetch, onClose }: DialogProps) {
  const { name } = user
  const texts = usersTexts()
  if (open === 'key') return <NewKeyDialog name={name} refetch={refetch} onClose={onClose} />
  if (open === 'role') {
    return (
      <FormDialog
        name="grant-role"
        title={texts.grantRoleTo(name)}
        confirmText={texts.grant}
        save={(values) => submitRoleGrant(name, roleFromForm(values)).then(refetch)}
        onClose={onClose}
      >
        <RoleFields roles={roles} />
      </FormDialog>
    )
  }
  return <ResetPasswordDialog {...{ user, refetch, onClose }} />
}

function ResetPasswordDialog({ user, refetch, onClose }: Omit<DialogProps, 'open' | 'roles'>) {
  const texts = usersTexts()
  const { name } = user
  const uses = useQuery('GET /users/clients', { username: name })
  const [seen, setSeen] = useState(user)
  const save = async ({ password = '' }: FormValues): Promise<void> => {
    try {
      await setPassword(seen, password)
    } catch (error) {
      if (!isStaleWrite(error)) throw error
      const [current = seen] = await callRoute('GET /users', { username: name })
      setSeen(current)
      throw new Error(texts.passwordConflict, { cause: error })
    }
    refetch()
  }
  return (
    <FormDialog
      name="reset-password"
      isDestructive
      title={texts.newPasswordFor(name)}
      confirmText={texts.reset}
      save={save}
      onClose={onClose}
    >
      <p class="quiet">{texts.endsLogins}</p>
      <CredentialClients uses={uses.value} keyId="" />
      <GeneratedPasswordField />
    </FormDialog>
  )
}

function NewKeyDialog({
  name,
  refetch,
  onClose,
}: Pick<DialogProps, 'refetch' | 'onClose'> & { name: string }) {
  const texts = usersTexts()
  const [key, setKey] = useState('')
  if (key !== '') {
    return (
      <SecretDialog title={texts.keyTitle(name)} onClose={onClose}>
        <Copyable text={key} isShown />
      </SecretDialog>
    )
  }
  return (
    <FormDialog
      name="new-key"
      title={texts.newKeyFor(name)}
      confirmText={texts.createKey}
      save={async ({ note = '', days = '' }) => {
        setKey(await submitNewKey(name, note, days))
        refetch()
      }}
      onClose={onClose}
    >
      <p class="quiet">{texts.keysHint}</p>
      <FormField label={texts.note} name="note" />
      <FormField
        label={texts.days}
        name="days"
        type="number"
        min="1"
        max="36500"
        placeholder={texts.daysHint}
      />
    </FormDialog>
  )
}
