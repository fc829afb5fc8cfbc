import { useEffect, useMemo, useState } from 'preact/hooks'
import { NAME_PREFIX, ROUTE_KEY, SPLIT_KEY } from '../../../core/registry/routing.ts'
import { ApiRequestError } from '../../api/client.ts'
import { useQuery } from '../../api/use-query.ts'
import { PreviewFailure, PreviewPending } from '../../components/preview-notes.tsx'
import { FormDialog, FormField } from '../../components/form-dialog.tsx'
import { SelectField } from './form-fields.tsx'
import { affectsService, type ServiceTabProps } from './instance-params.ts'
import { useMetadataEdit } from './metadata.tsx'
import { OwnerWarning, policyOwners } from './owners.tsx'
import { filledPairs, hasDuplicateKeys, PairsEditor } from './pairs-editor.tsx'
import {
  MIN_HEALTHY_KEY,
  PRIMARY_ROUTE,
  routingMetadata,
  suggestSelectors,
  routesNacosClients,
  toRoutingForm,
  withRouting,
  type RoutingForm,
} from './routing-form.ts'
import { routingTexts } from './routing-texts.ts'
import { ShareTable } from './share-table.tsx'
import { metadataTexts } from './texts.tsx'
import { describeServerError } from '../../foundation/server-errors.ts'

const CANARY_PERCENT = '5'
const PREVIEW_MAX = 100
/** The typing pause after which the preview is requested. */
const DEBOUNCE_MS = 250

interface Props extends ServiceTabProps {
  /** Whether to start with a new part of the split. */
  readonly isCanary: boolean
  readonly onClose: () => void
}

/** Edits a service's route, split and extra names, with a preview of the resulting shares. */
export function RoutingDialog({ isCanary, onClose, ...props }: Props) {
  const { service } = props
  const texts = routingTexts()
  const { loaded: from, submit } = useMetadataEdit(props, service.metadata)
  const selectors = useMemo(() => suggestSelectors(service.instances), [service.instances])
  const [form, setForm] = useState<RoutingForm>(() => {
    const stored = toRoutingForm(from)
    return isCanary ? { ...stored, split: [[selectors[0] ?? '', CANARY_PERCENT]] } : stored
  })
  const set = (fields: Partial<RoutingForm>): void => setForm({ ...form, ...fields })
  const owners = policyOwners(service, (key) =>
    /^(?:route$|split$|fail_open$|min_healthy$|names\.)/.test(key),
  )
  const isEmptyCanary = isCanary && filledPairs(form.split).length === 0
  const split = (
    <fieldset class="field-group">
      <legend>{texts.split}</legend>
      <PairsEditor
        rows={form.split}
        onChange={(rows) => set({ split: rows })}
        labels={texts.splitFields}
        keys={selectors}
        needsValues
      />
      <p class="field-hint">
        {texts.splitHint} {selectors.length === 0 && texts.noSelectors}
      </p>
    </fieldset>
  )
  return (
    <FormDialog
      name="routing"
      title={isCanary ? texts.startCanary : texts.edit}
      confirmText={metadataTexts().save}
      isReady={!isEmptyCanary && !hasDuplicateKeys(form.names) && !hasDuplicateKeys(form.split)}
      save={() => submit(withRouting(from, form), texts.saved).catch(throwWithFieldName)}
      onClose={onClose}
    >
      <p class="quiet">
        {routesNacosClients(service.metadata) ? texts.dnsAndNacos : texts.dnsOnly}
      </p>
      <OwnerWarning owners={owners} />
      {!isCanary && <RouteFields route={form.route} onChange={(route) => set({ route })} />}
      {split}
      {!isCanary && (
        <>
          <fieldset class="field-group">
            <legend>{texts.names}</legend>
            <PairsEditor
              rows={form.names}
              onChange={(names) => set({ names })}
              labels={texts.nameFields}
              needsValues
            />
          </fieldset>
          <HealthFields form={form} onChange={set} />
        </>
      )}
      <Preview {...props} form={form} />
    </FormDialog>
  )
}

/** The server's message begins with the invalid metadata key. Puts the field's label there. */
function withFieldName(error: ApiRequestError): ApiRequestError {
  const texts = routingTexts()
  const message = error.message
    .replace(`${ROUTE_KEY}:`, `${texts.customRoute}:`)
    .replace(`${SPLIT_KEY}:`, `${texts.split}:`)
    .replace(`${MIN_HEALTHY_KEY}:`, `${texts.minHealthy}:`)
    .replace(NAME_PREFIX, `${texts.names}, `)
  return error.status === 400 ? new ApiRequestError(error.status, message, error) : error
}

function throwWithFieldName(error: unknown): never {
  throw error instanceof ApiRequestError ? withFieldName(error) : error
}

function HealthFields(props: {
  form: RoutingForm
  onChange: (fields: Partial<RoutingForm>) => void
}) {
  const { form, onChange: set } = props
  const texts = routingTexts()
  return (
    <>
      <SelectField
        label={texts.failOpen}
        options={texts.failOpenValues}
        value={form.failOpen}
        onSelect={(failOpen) => set({ failOpen })}
      />
      <FormField
        label={texts.minHealthy}
        value={form.minHealthy}
        onInput={({ currentTarget }) => set({ minHealthy: currentTarget.value })}
      />
      <p class="field-hint">{texts.minHealthyHint}</p>
    </>
  )
}

function RouteFields({ route, onChange }: { route: string; onChange: (route: string) => void }) {
  const texts = routingTexts()
  const [kind, setKind] = useState(
    route === '' ? 'all' : route === PRIMARY_ROUTE ? 'primary' : 'custom',
  )
  const select = (next: string): void => {
    setKind(next)
    if (next !== 'custom') onChange(next === 'primary' ? PRIMARY_ROUTE : '')
  }
  return (
    <>
      <SelectField label={texts.route} options={texts.routes} value={kind} onSelect={select} />
      {kind === 'custom' && (
        <>
          <FormField
            label={texts.customRoute}
            class="mono"
            required
            placeholder="cluster=HZ;cluster=SH;*"
            spellcheck={false}
            value={route}
            onInput={({ currentTarget }) => onChange(currentTarget.value)}
          />
          <p class="field-hint">{texts.routeHint}</p>
        </>
      )}
    </>
  )
}

function Preview({ serviceId, service, form }: ServiceTabProps & { form: RoutingForm }) {
  const typed = JSON.stringify(routingMetadata(form))
  const [metadata, setMetadata] = useState(typed)
  useEffect(() => {
    const timer = setTimeout(() => setMetadata(typed), DEBOUNCE_MS)
    return () => clearTimeout(timer)
  }, [typed])
  const { value, refusal, isEarlier, refetch } = useQuery(
    'GET /service/routing',
    { ...serviceId, metadata, limit: PREVIEW_MAX },
    affectsService(serviceId),
  )
  const isInvalid = refusal?.status === 400
  return (
    <section class="field-group share-preview" aria-busy={isEarlier || metadata !== typed}>
      <h3>{routingTexts().preview}</h3>
      <div role="status">
        {isInvalid && <p class="note bad">{describeServerError(withFieldName(refusal))}</p>}
      </div>
      {refusal && !isInvalid && <PreviewFailure error={refusal} retry={refetch} />}
      {!value && !refusal && <PreviewPending />}
      {value && !refusal && <ShareTable service={service} routing={value} />}
    </section>
  )
}
