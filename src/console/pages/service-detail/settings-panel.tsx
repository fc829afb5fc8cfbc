import { useState } from 'preact/hooks'
import type { AddressOverrideJson } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog } from '../../components/form-dialog.tsx'
import { Panel } from '../../components/panel.tsx'
import { number } from '../../i18n.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { confirmAndClearOverride } from './actions.ts'
import { adminTexts } from './admin-texts.ts'
import { ThresholdField } from './form-fields.tsx'
import { formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { describeOverride } from './override-note.tsx'
import { OwnerMark, OwnerWarning, policyOwners } from './owners.tsx'
import { MIN_HEALTHY_KEY } from './routing-form.ts'
import { routingTexts } from './routing-texts.ts'
import { metadataTexts, serviceTexts } from './texts.tsx'
import { sendGuarded } from '../../components/guard.ts'
import { useEdit } from '../../components/use-edit.ts'
import { isSameHost } from '../../../kernel/address.ts'

/** Shows a service's settings, its owners, and the overrides that have no instance. */
export function SettingsPanel(props: ServiceTabProps) {
  const { service } = props
  const texts = adminTexts()
  const waiting = service.overrides.filter(({ ip, port, cluster }) => {
    return !service.instances.some(
      (at) => isSameHost(at.ip, ip) && at.port === port && at.cluster === cluster,
    )
  })
  return (
    <Panel title={texts.settings}>
      <dl class="stacked inset">
        <dt>{texts.threshold}</dt>
        <Threshold {...props} />
        <DrainLimits {...props} />
        {service.owners.length > 0 && <dt>{texts.owners}</dt>}
        {service.owners.map(({ name, keys }) => (
          <dd key={name}>
            <OwnerMark owners={[name]} /> {keys.length > 0 && texts.ownedKeys(keys.join(', '))}
          </dd>
        ))}
        {waiting.length > 0 && <dt>{texts.addressOverrides}</dt>}
        {waiting.map((rule) => (
          <AddressOverride
            key={formatInstanceEndpoint(rule) + rule.cluster}
            {...props}
            rule={rule}
          />
        ))}
      </dl>
    </Panel>
  )
}

/** Shows what holds up a drain: the minimum of healthy instances, and the grace. */
function DrainLimits({ service }: ServiceTabProps) {
  const texts = adminTexts()
  const { metadata, graceMs, users } = service
  const hasSubscribers = (users?.clients.length ?? 0) > 0
  const mark = (name: string) => <OwnerMark owners={policyOwners(service, (key) => key === name)} />
  return (
    <>
      <dt>{routingTexts().minHealthy}</dt>
      <dd>
        {metadata[MIN_HEALTHY_KEY] ?? texts.none} {mark('min_healthy')}
      </dd>
      {graceMs !== undefined && (
        <>
          <dt>{texts.grace}</dt>
          <dd>
            {texts.graceValue(number(graceMs / 1_000))} {mark('grace')}
          </dd>
          <dd class="field-hint">
            {texts.graceHint} {hasSubscribers && texts.graceWithSubscribers}
          </dd>
        </>
      )}
    </>
  )
}

function Threshold(props: ServiceTabProps) {
  const { service } = props
  const texts = adminTexts()
  const [isOpen, setOpen] = useState(false)
  const owners = policyOwners(service, (key) => key === 'protect_threshold')
  return (
    <dd>
      {number(service.protectThreshold, 4)} <OwnerMark owners={owners} />
      {mayWriteServices.value && (
        <Button
          variant="small end"
          text={metadataTexts().edit}
          label={texts.editThreshold}
          onClick={() => setOpen(true)}
        />
      )}
      {isOpen && <ThresholdDialog {...props} owners={owners} onClose={() => setOpen(false)} />}
    </dd>
  )
}

function ThresholdDialog(
  props: ServiceTabProps & { owners: readonly string[]; onClose: () => void },
) {
  const { serviceId, service, refetch, owners, onClose } = props
  const texts = adminTexts()
  const edit = useEdit(service.protectThreshold, {
    read: async () => (await callRoute('GET /service', { ...serviceId })).protectThreshold,
    fieldsOf: (value) => ({ value }),
    labels: { value: texts.threshold },
  })
  const send = async (protectThreshold: number, from: number, mayUndo: boolean): Promise<void> => {
    const expected = JSON.stringify({ protectThreshold: from })
    const params = { ...serviceId, protectThreshold, expected }
    await sendGuarded((guard) => callRoute('PUT /service/threshold', { ...params, ...guard }))
    refetch()
    const undo = (): void => void toastOnError(send(from, protectThreshold, false))
    toast(texts.thresholdSaved(protectThreshold), mayUndo ? undo : undefined)
  }
  return (
    <FormDialog
      name="threshold"
      title={texts.threshold}
      confirmText={metadataTexts().save}
      save={({ protectThreshold }) =>
        edit.save({ value: Number(protectThreshold) }, ({ value = 0 }, from) =>
          send(value, from, true),
        )
      }
      onClose={onClose}
    >
      <OwnerWarning owners={owners} />
      <ThresholdField value={edit.loaded} />
    </FormDialog>
  )
}

function AddressOverride(props: ServiceTabProps & { rule: AddressOverrideJson }) {
  const { serviceId, refetch, rule } = props
  const lines = describeOverride(rule)
  const clear = (): Promise<void> =>
    confirmAndClearOverride(serviceId, { ...rule, isEphemeral: true }, lines).then(refetch)
  return (
    <dd>
      <span>
        <code>{formatInstanceEndpoint(rule)}</code> {lines.join('; ')}
      </span>
      {mayWriteServices.value && (
        <Button variant="small end" text={serviceTexts().removeOverride} onClick={clear} />
      )}
    </dd>
  )
}
