import { useState } from 'preact/hooks'
import { TYPES_BY_NAME, type OptionName } from '../../../core/registry/checkers/check-types.ts'
import { FormField } from '../../components/form-dialog.tsx'
import { fieldsOf, isFlag, type CheckForm } from './check-form.ts'
import { checkTexts } from './check-texts.ts'
import { SelectField } from './form-fields.tsx'

const TLS_OPTIONS: ReadonlySet<OptionName> = new Set(['tls', 'server_name', 'verify', 'ca'])
const EXAMPLES: Partial<Readonly<Record<OptionName, string>>> = {
  path: '/actuator/health',
  status: '200, 3xx',
  headers: 'Host: shop.example.com',
  authority: 'orders.example.com',
  max_lag: '10s',
}

/** Returns the values that empty fields stand for. Routing by role makes checks more frequent. */
function defaultsOf(type: string, usesRoles: boolean): Partial<Record<OptionName, string>> {
  const { readsRole = false, timeoutMs = 1_500 } = TYPES_BY_NAME.get(type) ?? {}
  const isRoleCheck = usesRoles && readsRole
  return {
    interval: isRoleCheck ? '1s' : '2–7s',
    timeout: `${timeoutMs}ms`,
    rise: isRoleCheck ? '1' : '3',
    fall: '3',
  }
}

interface Props {
  readonly form: CheckForm
  readonly onChange: (form: CheckForm) => void
  /** True if an empty password field keeps a stored password. */
  readonly keepsPassword: boolean
  readonly usesRoles: boolean
}

/** The fields for the options of the selected type of check. */
export function CheckFields(props: Props) {
  const options = fieldsOf(props.form.type)
  const tls = options.filter((name) => TLS_OPTIONS.has(name))
  const [hadTls] = useState(() => tls.some((name) => (props.form[name] ?? '') !== ''))
  const fields = (names: readonly OptionName[]) => (
    <div class="field-grid">
      {names.map((name) => (
        <OptionField key={name} name={name} {...props} />
      ))}
    </div>
  )
  return (
    <>
      {fields(options.filter((name) => !TLS_OPTIONS.has(name)))}
      {tls.length > 0 && (
        <details class="field-group" open={hadTls}>
          <summary>{checkTexts().tlsOptions}</summary>
          {fields(tls)}
        </details>
      )}
    </>
  )
}

function OptionField(props: Props & { name: OptionName }) {
  const { name, form, onChange, keepsPassword, usesRoles } = props
  const texts = checkTexts()
  const label = texts.options[name]
  const value = form[name] ?? ''
  const set = (text: string): void => onChange({ ...form, [name]: text })
  if (isFlag(name)) {
    return <SelectField label={label} options={texts.flags} value={value} onSelect={set} />
  }
  const defaultPort = `${TYPES_BY_NAME.get(form.type)?.port ?? texts.instancePort}`
  const example = EXAMPLES[name]
  const fallback = defaultsOf(form.type, usesRoles)[name]
  const hint =
    fallback === undefined ? example && texts.example(example) : texts.byDefault(fallback)
  const field = {
    value,
    placeholder: name === 'port' ? defaultPort : hint,
    spellcheck: false,
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) => set(currentTarget.value),
  }
  if (name === 'headers' || name === 'ca' || name === 'query') {
    return (
      <label class="asked whole">
        {label}
        <textarea class="mono" rows={1} {...field} />
      </label>
    )
  }
  if (name !== 'password') return <FormField label={label} {...field} />
  return (
    <FormField
      label={label}
      {...field}
      type="password"
      // Keeps the browser from filling in the user's own password for the console.
      autocomplete="new-password"
      placeholder={keepsPassword ? texts.keepsPassword : undefined}
    />
  )
}
