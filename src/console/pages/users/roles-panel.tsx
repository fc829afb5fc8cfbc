import { useState } from 'preact/hooks'
import type { PermissionJson, RoleJson } from '../../../api/administration.ts'
import { Button } from '../../components/button.tsx'
import { FormField, FormDialog, type FormValues } from '../../components/form-dialog.tsx'
import { DataTable } from '../../components/table.tsx'
import { submitPermissionGrant, submitPermissionRevoke } from './actions.ts'
import { NamespaceSelect, customRoles } from './role-fields.tsx'
import { usersTexts } from './texts.ts'
import { permissionLabel } from './permission-labels.ts'

interface Props {
  readonly roles: readonly RoleJson[]
  readonly again: () => void
}

/** Lists the user-defined roles and their permissions. */
export function RolesPanel({ roles, again }: Props) {
  const texts = usersTexts()
  const [isNew, setNew] = useState(false)
  const custom = customRoles(roles)
  return (
    <section class="panel">
      <header>
        <h2>{texts.ownRoles}</h2>
        <p class="narrow">{texts.ownRolesWhy}</p>
        <span class="end">
          <Button look="small" text={texts.newRight} onClick={() => setNew(true)} />
        </span>
      </header>
      {custom.length > 0 && (
        <div class="scroll">
          <DataTable heads={[texts.role, texts.right, [texts.who, 'narrow']]}>
            {custom.map((role) => (
              <Row key={role.role} role={role} again={again} />
            ))}
          </DataTable>
        </div>
      )}
      {isNew && <NewPermissionDialog roles={custom} again={again} onClose={() => setNew(false)} />}
    </section>
  )
}

function Row({ role: { role, rights, users }, again }: { role: RoleJson; again: () => void }) {
  const texts = usersTexts()
  return (
    <tr>
      <td>
        <b>{role}</b>
      </td>
      <td class="lines">
        {rights.length === 0 && <span class="faint">{texts.noRight}</span>}
        {rights.map((permission) => (
          <div key={permission.resource + permission.action}>
            {permissionLabel(permission)}{' '}
            <Button
              look="small plain"
              text={texts.take}
              label={texts.takeRight(permissionLabel(permission))}
              onClick={() => submitPermissionRevoke(role, permission, again)}
            />
          </div>
        ))}
      </td>
      <td class="narrow quiet">{users.join(', ') || texts.nobody}</td>
    </tr>
  )
}

const ROLE_LIST_ID = 'own-roles'

function NewPermissionDialog({ roles, again, onClose }: Props & { onClose: () => void }) {
  const texts = usersTexts()
  const wildcardProps = {
    required: true,
    defaultValue: '*',
    autocomplete: 'off',
    spellcheck: false,
  }
  return (
    <FormDialog
      title={texts.newRight}
      yes={texts.addRight}
      save={(values) =>
        submitPermissionGrant(values['role'] ?? '', permissionFromForm(values)).then(again)
      }
      onClose={onClose}
    >
      <FormField
        label={texts.role}
        name="role"
        required
        pattern="[\w.@\-]+"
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
        {texts.may}
        <select name="action">
          <option value="r">{texts.see}</option>
          <option value="rw">{texts.change}</option>
        </select>
      </label>
      <label class="asked">
        {texts.what}
        <select name="subject">
          <option value="config">{texts.configs}</option>
          <option value="naming">{texts.services}</option>
          <option value="*">{texts.all}</option>
        </select>
      </label>
      <label class="asked">
        {texts.namespace}
        <NamespaceSelect all={texts.allNamespaces} />
      </label>
      <FormField label={texts.group} name="group" {...wildcardProps} />
      <FormField label={texts.called} name="called" {...wildcardProps} />
      <p class="faint">{texts.anyText}</p>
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
    resource: `${namespace}:${group}:${subject}/${called}`,
    action: action === 'rw' ? 'rw' : 'r',
  }
}
