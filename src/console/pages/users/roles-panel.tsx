import { useState } from 'preact/hooks'
import type { PermissionJson, RoleJson } from '../../../api/administration.ts'
import { Button } from '../../components/button.tsx'
import { FormField, FormDialog, type FormValues } from '../../components/form-dialog.tsx'
import { DataTable } from '../../components/table.tsx'
import { submitPermissionGrant, submitPermissionRevoke } from './actions.ts'
import { NamespaceSelect, customRoles, extendedBuiltInRoles } from './role-fields.tsx'
import { usersTexts } from './texts.ts'
import { permissionLabel } from './permission-labels.ts'

interface Props {
  readonly roles: readonly RoleJson[]
  readonly refetch: () => void
}

/** Lists the user-defined roles and their permissions. */
export function RolesPanel({ roles, refetch }: Props) {
  const texts = usersTexts()
  const [isNew, setNew] = useState(false)
  const custom = customRoles(roles)
  const listed = [...custom, ...extendedBuiltInRoles(roles)]
  return (
    <section class="panel">
      <header>
        <h2>{texts.customRoles}</h2>
        <p class="narrow">{texts.customRolesHint}</p>
        <span class="end">
          <Button variant="small" text={texts.addPermission} onClick={() => setNew(true)} />
        </span>
      </header>
      {listed.length > 0 && (
        <div class="scroll">
          <DataTable heads={[texts.role, texts.permission, [texts.users, 'narrow']]}>
            {listed.map((role) => (
              <Row key={role.role} role={role} refetch={refetch} />
            ))}
          </DataTable>
        </div>
      )}
      {isNew && (
        <NewPermissionDialog roles={custom} refetch={refetch} onClose={() => setNew(false)} />
      )}
    </section>
  )
}

function Row({ role: { role, rights, users }, refetch }: { role: RoleJson; refetch: () => void }) {
  const texts = usersTexts()
  return (
    <tr>
      <td class="long">
        <b>{role}</b>
      </td>
      <td class="lines long">
        {rights.length === 0 && <span class="faint">{texts.noPermissions}</span>}
        {rights.map((permission) => (
          <div key={permission.resource + permission.action}>
            {permissionLabel(permission)}{' '}
            <Button
              variant="small plain"
              text={texts.revoke}
              label={texts.revokePermission(permissionLabel(permission))}
              ignoresSecondClick
              onClick={() => submitPermissionRevoke(role, permission, refetch)}
            />
          </div>
        ))}
      </td>
      <td class="narrow quiet long">{users.join(', ') || texts.noUsers}</td>
    </tr>
  )
}

const ROLE_LIST_ID = 'own-roles'

function NewPermissionDialog({ roles, refetch, onClose }: Props & { onClose: () => void }) {
  const texts = usersTexts()
  const [subject, setSubject] = useState('config')
  // DNS records belong to the whole server, so they have neither a namespace nor a group.
  const isForRecords = subject === 'record'
  const wildcardProps = {
    required: true,
    defaultValue: '*',
    autocomplete: 'off',
    spellcheck: false,
  }
  return (
    <FormDialog
      name="add-permission"
      title={texts.addPermission}
      confirmText={texts.add}
      save={(values) =>
        submitPermissionGrant(values['role'] ?? '', permissionFromForm(values)).then(refetch)
      }
      onClose={onClose}
    >
      <FormField
        label={texts.role}
        name="role"
        required
        pattern="[\p{L}\p{M}\p{N}_.@\-]+"
        maxLength={71}
        title={texts.nameRule}
        list={ROLE_LIST_ID}
      />
      <datalist id={ROLE_LIST_ID}>
        {roles.map(({ role }) => (
          <option key={role} value={role} />
        ))}
      </datalist>
      <label class="asked">
        {texts.action}
        <select name="action">
          <option value="r">{texts.read}</option>
          <option value="rw">{texts.readWrite}</option>
        </select>
      </label>
      <label class="asked">
        {texts.resource}
        <select
          name="subject"
          value={subject}
          onChange={({ currentTarget }) => setSubject(currentTarget.value)}
        >
          <option value="config">{texts.configs}</option>
          <option value="naming">{texts.services}</option>
          <option value="*">{texts.servicesAndConfigs}</option>
          <option value="record">{texts.records}</option>
        </select>
      </label>
      {!isForRecords && (
        <>
          <label class="asked">
            {texts.namespace}
            <NamespaceSelect all={texts.allNamespaces} />
          </label>
          <FormField label={texts.group} name="group" {...wildcardProps} />
        </>
      )}
      <FormField label={texts.namePattern} name="called" {...wildcardProps} />
      <p class="faint">{isForRecords ? texts.recordsHint : texts.wildcardHint}</p>
    </FormDialog>
  )
}

function permissionFromForm({
  action,
  namespace = '',
  group = '',
  subject = '',
  called = '',
}: FormValues): PermissionJson {
  return {
    resource:
      subject === 'record' ? `record/${called}` : `${namespace}:${group}:${subject}/${called}`,
    action: action === 'rw' ? 'rw' : 'r',
  }
}
