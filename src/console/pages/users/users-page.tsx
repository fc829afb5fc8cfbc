import { useState } from 'preact/hooks'
import type { RoleJson, User } from '../../../api/administration.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { linkTo } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { AccessPanel } from './access-panel.tsx'
import { createUser } from './actions.ts'
import { GeneratedPasswordField } from './password-field.tsx'
import { UsernameField } from './username-field.tsx'
import { UserPage } from './user-page.tsx'
import { RoleFields, roleFromForm } from './role-fields.tsx'
import { RolesPanel } from './roles-panel.tsx'
import { roleLabel } from './permission-labels.ts'
import { usersTexts } from './texts.ts'
import { signInTexts } from '../sign-in/texts.ts'

/** The account to which unauthenticated requests are attributed. */
const ANONYMOUS = 'anonymous'

/** Shows accounts, roles and the authentication mode, or the single account named in `path`. */
export function UsersPage({ path: [name] }: { path: readonly string[] }) {
  const texts = usersTexts()
  if (me.value?.isAdmin === true)
    return name === undefined ? <UsersOverview /> : <UserPage key={name} name={name} />
  return (
    <>
      <PageHeader title={texts.title} />
      <p class="note panel">
        <span>
          <b>{texts.onlyAdmins}</b> {texts.contactAdmin}
        </span>
      </p>
    </>
  )
}

function UsersOverview() {
  const texts = usersTexts()
  const users = useQuery('GET /users')
  const roles = useQuery('GET /roles')
  const access = useQuery('GET /access')
  const [isNew, setNew] = useState(false)
  const accounts = users.value?.filter(({ name }) => name !== ANONYMOUS) ?? []
  const refetch = (): void => {
    users.refetch()
    roles.refetch()
    access.refetch()
  }
  return (
    <>
      <PageHeader
        title={texts.title}
        note={users.value !== undefined && texts.count(accounts.length)}
      >
        <div class="actions">
          <Button variant="main" text={texts.create} onClick={() => setNew(true)} />
        </div>
      </PageHeader>
      <div class="stack">
        <section class="panel">
          <QueryResult query={users}>{() => <Accounts accounts={accounts} />}</QueryResult>
        </section>
        <QueryResult query={roles}>
          {(all) => <RolesPanel roles={all} refetch={refetch} />}
        </QueryResult>
        <QueryResult query={access}>
          {(now) =>
            users.value !== undefined && (
              <AccessPanel
                access={now}
                refusal={access.refusal}
                users={accounts}
                roles={roles.value ?? []}
                refetch={refetch}
              />
            )
          }
        </QueryResult>
      </div>
      {isNew && (
        <NewAccount roles={roles.value ?? []} refetch={refetch} onClose={() => setNew(false)} />
      )}
    </>
  )
}

function Accounts({ accounts }: { accounts: readonly User[] }) {
  const texts = usersTexts()
  if (accounts.length === 0) return <p class="empty-page">{texts.none}</p>
  return (
    <div class="scroll">
      <DataTable
        caption={texts.title}
        heads={[texts.account, texts.roles, [texts.credentials, 'narrow']]}
      >
        {accounts.map(({ name, roles, password, keys, sso }) => (
          <tr key={name}>
            <td>
              <a class="name" href={linkTo(['people', name])}>
                {name}
              </a>
            </td>
            <td>
              {roles.map((role) => (
                <span
                  key={role}
                  class={`tag long role${role === 'admin' ? ' good' : ''}`}
                  title={role}
                >
                  {roleLabel(role)}
                </span>
              ))}
            </td>
            <td class="narrow quiet">
              {[
                password && texts.passwordCredential,
                sso === true && signInTexts().ssoAccount,
                keys.length > 0 && texts.keyCount(keys.length),
              ]
                .filter(Boolean)
                .join(', ') || texts.noCredentials}
            </td>
          </tr>
        ))}
      </DataTable>
    </div>
  )
}

interface NewAccountProps {
  readonly roles: readonly RoleJson[]
  readonly refetch: () => void
  readonly onClose: () => void
}

function NewAccount({ roles, refetch, onClose }: NewAccountProps) {
  const texts = usersTexts()
  return (
    <FormDialog
      name="new-user"
      title={texts.create}
      confirmText={texts.submit}
      save={(values) =>
        createUser(values['name'] ?? '', values['password'] ?? '', roleFromForm(values)).then(
          refetch,
        )
      }
      onClose={onClose}
    >
      <UsernameField />
      <RoleFields roles={roles} mayBeNone />
      <GeneratedPasswordField />
    </FormDialog>
  )
}
