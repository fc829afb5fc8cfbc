import { useState } from 'preact/hooks'
import type { RoleJson } from '../../../api/administration.ts'
import { me, namespace } from '../../api/me.ts'
import type { FormValues } from '../../components/form-dialog.tsx'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'
import { usersTexts } from './texts.ts'

/** Built-in roles that exist per namespace, such as `reader@prod`. */
const NAMESPACE_ROLES = ['client', 'reader', 'writer'] as const

/**
 * Starts the value of a custom role's option. A custom role may be named `writer`, and its option
 * must not share a value with the built-in kind. No role's name has a colon.
 */
const CUSTOM_PREFIX = 'custom:'

/** Returns the user-defined roles, without the built-in ones. */
export function customRoles(roles: readonly RoleJson[]): readonly RoleJson[] {
  return roles.filter(
    ({ role }) =>
      !/^(client|reader|writer)@/.test(role) && !['metrics', 'still-open'].includes(role),
  )
}

/**
 * Returns the built-in roles that have been given further permissions, with only those permissions.
 * Cairn no longer allows that, but older releases did.
 */
export function extendedBuiltInRoles(roles: readonly RoleJson[]): readonly RoleJson[] {
  const custom = new Set(customRoles(roles))
  return roles
    .filter((role) => !custom.has(role))
    .map(({ role, rights, users }) => {
      return { role, users, rights: rights.filter(({ isAdded }) => isAdded === true) }
    })
    .filter(({ rights }) => rights.length > 0)
}

interface Props {
  readonly roles: readonly RoleJson[]
  readonly mayBeNone?: boolean
}

/** Form fields to select a role and, for a per-namespace role, its namespace. */
export function RoleFields({ roles, mayBeNone = false }: Props) {
  const { role, kinds, noRole, namespace: space } = usersTexts()
  const [kind, setKind] = useState('client')
  const hasNamespace = NAMESPACE_ROLES.some((option) => option === kind)
  return (
    <>
      <label class="asked">
        {role}
        <select
          name="kind"
          value={kind}
          onChange={({ currentTarget }) => setKind(currentTarget.value)}
        >
          {NAMESPACE_ROLES.map((option) => (
            <option key={option} value={option}>
              {kinds[option]}
            </option>
          ))}
          {customRoles(roles).map((option) => (
            <option key={CUSTOM_PREFIX + option.role} value={CUSTOM_PREFIX + option.role}>
              {option.role}
            </option>
          ))}
          <option value="metrics">{kinds.metrics}</option>
          <option value="admin">{kinds.admin}</option>
          {mayBeNone && <option value="">{noRole}</option>}
        </select>
      </label>
      {hasNamespace && (
        <label class="asked">
          {space}
          <NamespaceSelect />
        </label>
      )}
    </>
  )
}

/** A namespace dropdown. `all` is the label of an optional entry for all namespaces. */
export function NamespaceSelect({ all }: { all?: string }) {
  const [selected, setSelected] = useState(namespace.value?.id ?? PUBLIC_NAMESPACE_ID)
  return (
    <select
      name="namespace"
      value={selected}
      onChange={({ currentTarget }) => setSelected(currentTarget.value)}
    >
      {all !== undefined && <option value="*">{all}</option>}
      {me.value?.namespaces.map(({ id, name }) => (
        <option key={id} value={id}>
          {name === id ? id : `${name} (${id})`}
        </option>
      ))}
    </select>
  )
}

/**
 * Returns the role that the user chose in the `RoleFields` inputs of a form, such as `admin` or
 * `reader@prod`.
 */
export function roleFromForm({ kind = '', namespace: id }: FormValues): string {
  if (kind.startsWith(CUSTOM_PREFIX)) return kind.slice(CUSTOM_PREFIX.length)
  return id === undefined ? kind : `${kind}@${id}`
}
