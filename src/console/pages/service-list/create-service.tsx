import { useState } from 'preact/hooks'
import { ROUTE_KEY } from '../../../core/registry/routing.ts'
import { callRoute } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { CancelledError } from '../../components/error-toast.ts'
import { FormDialog, FormField, type FormValues } from '../../components/form-dialog.tsx'
import { deferredGoTo, namespaceId } from '../../foundation/router.ts'
import { adminTexts } from '../service-detail/admin-texts.ts'
import {
  CheckboxField,
  MoreOptions,
  SelectField,
  ThresholdField,
} from '../service-detail/form-fields.tsx'
import { PRIMARY_ROUTE } from '../service-detail/routing-form.ts'
import { serviceTexts } from '../service-detail/texts.tsx'
import { CheckFields } from '../service-detail/check-fields.tsx'
import {
  hasSecretHeader,
  toCheck,
  toCheckForm,
  type CheckForm,
} from '../service-detail/check-form.ts'
import { checkTexts } from '../service-detail/check-texts.ts'
import { rejectInvalidField } from '../service-detail/check-validation.ts'
import type { ServiceIdParams } from '../service-detail/instance-params.ts'
import { PasswordWarning } from '../service-detail/password-warning.tsx'
import { formatAddress, splitHostAndPort } from '../../../kernel/address.ts'
import { confirmPreview, sendGuarded } from '../../components/guard.ts'
import { previewChange } from '../service-detail/preview-change.ts'
import { unchecked } from '../../../kernel/encode-params.ts'
import { usesGroups } from '../../components/used-concepts.ts'
import type { ServiceSummaryJson } from '../../../api/services.ts'

const EXAMPLE = '10.0.0.7:8080, 10.0.0.8:8080'

/** A button and dialog that create a service and open its page. */
export function CreateService({ services }: { services: readonly ServiceSummaryJson[] }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button variant="main" text={adminTexts().createService} onClick={() => setOpen(true)} />
      {isOpen && <CreateDialog showsGroup={usesGroups(services)} onClose={() => setOpen(false)} />}
    </>
  )
}

function CreateDialog({ showsGroup, onClose }: { showsGroup: boolean; onClose: () => void }) {
  const texts = adminTexts()
  const [isDatabase, setDatabase] = useState(false)
  const [form, setForm] = useState(() => toCheckForm(null))
  const save = async (values: FormValues): Promise<void> => {
    const { name = '', group = '', addresses = '', protectThreshold } = values
    const navigate = deferredGoTo()
    const instances = parseAddresses(addresses)
    const check = toCheck(form)
    rejectInvalidField(check)
    const id = { namespaceId: namespaceId.value, groupName: group.trim(), serviceName: name.trim() }
    await confirmCaseVariant(id)
    const edits = instances.map(({ ip, port }) => ({ ip, port, register: true, pending: true }))
    const params = {
      ...id,
      create: true,
      protectThreshold: unchecked(protectThreshold),
      metadata: JSON.stringify({ [ROUTE_KEY]: isDatabase ? PRIMARY_ROUTE : '' }),
      check: check.type === 'tcp' ? 'null' : JSON.stringify(check),
      addresses: instances.map(({ ip, port }) => formatAddress(ip, port)).join(),
    }
    const confirmed = edits.length > 0 ? await confirmPreview(previewChange(id, edits)) : {}
    await sendGuarded(
      (guard) => callRoute('PUT /service/policy', { ...params, ...guard }),
      confirmed,
    )
    navigate(['services', id.groupName, id.serviceName, ...(isDatabase ? ['checks'] : [])])
  }
  // The server would read the part before `@@` as the group.
  const rules = { required: true, pattern: '(?!.*@@).*\\S.*', spellcheck: false }
  return (
    <FormDialog
      name="new-service"
      title={texts.createService}
      confirmText={texts.create}
      {...{ save, onClose }}
    >
      <FormField label={texts.serviceName} name="name" {...rules} placeholder="orders" />
      <FormField
        label={texts.addresses}
        name="addresses"
        placeholder={EXAMPLE}
        spellcheck={false}
      />
      <p class="field-hint">{texts.addressesDetail}</p>
      <NewCheck form={form} onChange={setForm} usesRoles={isDatabase} />
      <CheckboxField label={texts.followPrimary} checked={isDatabase} onChange={setDatabase} />
      {isDatabase && <p class="quiet">{serviceTexts().noPromotion}</p>}
      <ThresholdField value={0} />
      <MoreOptions startsOpen={showsGroup}>
        <FormField label={texts.group} name="group" {...rules} defaultValue="DEFAULT_GROUP" />
      </MoreOptions>
    </FormDialog>
  )
}

interface CheckProps {
  readonly form: CheckForm
  readonly onChange: (form: CheckForm) => void
  readonly usesRoles: boolean
}

/** The type of the check. Only a type other than the default shows its options. */
function NewCheck(props: CheckProps) {
  const { form, onChange } = props
  const texts = checkTexts()
  const check = toCheck(form)
  return (
    <>
      <SelectField
        label={texts.type}
        options={texts.types}
        value={form.type}
        onSelect={(type) => onChange({ type })}
      />
      {form.type !== 'tcp' && <CheckFields {...props} keepsPassword={false} />}
      <PasswordWarning check={check} hasPassword={'password' in check || hasSecretHeader(check)} />
    </>
  )
}

/** Asks before a service is created whose name differs from that of another only in case. */
async function confirmCaseVariant(id: ServiceIdParams): Promise<void> {
  const texts = adminTexts()
  const fullName = `${id.groupName}@@${id.serviceName}`
  const query = { namespaceId: id.namespaceId, search: id.serviceName }
  // A user who may only write cannot list services, and must still be able to create one.
  const list = await callRoute('GET /services', query).catch(() => undefined)
  const variants = (list?.services ?? []).filter(
    ({ group, name }) => `${group}@@${name}`.toLowerCase() === fullName.toLowerCase(),
  )
  const [other] = variants
  // If the service itself exists, the server says so.
  const exists = variants.some(({ group, name }) => `${group}@@${name}` === fullName)
  if (other === undefined || exists) return
  const title = texts.sameNameTitle(other.name)
  const text = texts.sameNameText(id.serviceName, other.dns)
  if (!(await confirmDialog({ title, text, confirmText: texts.createAnyway })))
    throw new CancelledError()
}

function parseAddresses(text: string): readonly { ip: string; port: number }[] {
  return (text.match(/[^\s,，]+/g) ?? []).map((address) => {
    const { host = '', port } = splitHostAndPort(address) ?? {}
    if (port === undefined) throw new Error(adminTexts().invalidAddress(address))
    return { ip: host, port }
  })
}
