import { useRef, useState } from 'preact/hooks'
import type { CheckSettingJson, CheckTestResponse, ServiceResponse } from '../../../api/services.ts'
import { HIDDEN_VALUE } from '../../../core/registry/checkers/secret-headers.ts'
import { callRoute } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { FormDialog, FormField } from '../../components/form-dialog.tsx'
import { toastOnError, userErrorMessage } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { adminTexts } from './admin-texts.ts'
import { CheckFields } from './check-fields.tsx'
import {
  fieldsOf,
  hasSecretHeader,
  hasStoredPassword,
  toCheck,
  toCheckForm,
  type Check,
} from './check-form.ts'
import { CheckResult } from './check-results.tsx'
import { checkTexts } from './check-texts.ts'
import { describeInvalidField, rejectInvalidField } from './check-validation.ts'
import { CheckboxField, SelectField } from './form-fields.tsx'
import { formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { OwnerWarning, policyOwners } from './owners.tsx'
import { PasswordWarning } from './password-warning.tsx'
import { metadataTexts } from './texts.tsx'
import { useEdit } from '../../components/use-edit.ts'
import { sendCheck, type CheckParams } from './send-check.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

const CLUSTER_LIST_ID = 'clusters-of-service'

/** A stored check. `cluster` is undefined for the service, and '' for a new cluster check. */
export interface ScopedCheck extends CheckSettingJson {
  readonly cluster: string | undefined
}

export function checkOwners(service: ServiceResponse, cluster?: string): readonly string[] {
  const name = cluster === undefined ? 'check' : `clusters.${cluster}.check`
  return policyOwners(service, (key) => key === name)
}

interface Props extends ServiceTabProps {
  readonly stored: ScopedCheck
  /** The clusters that have their own check. */
  readonly taken: readonly string[]
  readonly onClose: () => void
}

export function CheckDialog({ serviceId, service, refetch, stored, taken, onClose }: Props) {
  const texts = checkTexts()
  const [form, setForm] = useState(() => toCheckForm(stored.check))
  const [cluster, setCluster] = useState(stored.cluster)
  const [isPasswordRemoved, setPasswordRemoved] = useState(false)
  const params: Omit<CheckParams, 'expected'> = { ...serviceId, clusterName: cluster?.trim() }
  const edited = toCheck(form, stored.check)
  const isSameLogin = edited.type === stored.check?.type && edited['user'] === stored.check['user']
  const isTyped = 'password' in edited
  const hasLogin = hasStoredPassword(stored)
  const mayKeep = hasLogin && isSameLogin && !isTyped
  const check = mayKeep && isPasswordRemoved ? { ...edited, password: '' } : edited
  const keepsPassword = mayKeep && !isPasswordRemoved
  const edit = useEdit<CheckSettingJson, unknown>(stored, {
    read: () => fetchCheck(params),
    fieldsOf: toFields,
    labels: { ...texts.options, type: texts.type, hasPassword: texts.options.password },
  })
  const save = async (): Promise<void> => {
    const isTaken = stored.cluster === '' && taken.includes(params.clusterName ?? '')
    if (isTaken) throw new Error(texts.clusterExists)
    rejectInvalidField(check)
    await edit.save({ ...toFields({ ...stored, check }), ...check }, (fields, from) => {
      const { hasPassword: _, ...merged } = fields
      // The options of different types cannot be combined.
      const to = from.check?.type === check.type ? { ...merged, type: check.type } : check
      return saveCheck(params, to, from, refetch)
    })
  }
  return (
    <FormDialog
      name="check"
      title={stored.cluster ? texts.titleOf(stored.cluster) : texts.title}
      confirmText={metadataTexts().save}
      {...{ save, onClose }}
    >
      <OwnerWarning owners={checkOwners(service, cluster)} />
      {stored.cluster === '' && (
        <ClusterField service={service} value={cluster ?? ''} onChange={setCluster} />
      )}
      <SelectField
        label={texts.type}
        options={{ ...texts.types, [form.type]: texts.types[form.type] ?? form.type }}
        value={form.type}
        onSelect={(type) => setForm({ ...form, type })}
      />
      <CheckFields
        form={form}
        onChange={setForm}
        keepsPassword={keepsPassword}
        usesRoles={service.usesRoles}
      />
      {mayKeep && (
        <CheckboxField
          label={texts.removePassword}
          checked={isPasswordRemoved}
          onChange={setPasswordRemoved}
        />
      )}
      {hasLogin && !keepsPassword && (
        <p class="note warn">{isTyped ? texts.replacesPassword : texts.losesPassword}</p>
      )}
      {hasSecretHeader(stored.check) && <p class="note">{texts.hiddenHeaders(HIDDEN_VALUE)}</p>}
      <PasswordWarning
        check={check}
        hasPassword={isTyped || keepsPassword || hasSecretHeader(check)}
      />
      {form.type !== 'none' && <CheckTest {...{ params, check }} needsRole={service.usesRoles} />}
    </FormDialog>
  )
}

/** Returns a check's options as the form would submit them, so that only edits count as changes. */
function toFields({ check, hasPassword }: CheckSettingJson): Readonly<Record<string, unknown>> {
  const options = check === null ? {} : toCheck(toCheckForm(check), check)
  return hasStoredPassword({ check, hasPassword })
    ? { ...options, hasPassword: checkTexts().stored }
    : options
}

async function fetchCheck({
  clusterName,
  ...serviceId
}: Omit<CheckParams, 'expected'>): Promise<CheckSettingJson> {
  const all = await callRoute('GET /service/checks', { ...serviceId, limit: 1 })
  if (clusterName === undefined) return all
  const own = all.clusters.find(({ cluster }) => cluster === clusterName)
  return own ?? { check: null, hasPassword: false }
}

async function saveCheck(
  params: CheckParams,
  check: Check,
  from: CheckSettingJson,
  refetch: () => void,
): Promise<void> {
  const texts = checkTexts()
  const saved = await sendCheck(expecting(params, from), check)
  refetch()
  const undo = async (): Promise<void> => {
    if (await toastOnError(restoreCheck(expecting(params, saved), from))) toast(texts.restored)
    refetch()
  }
  // A replaced secret cannot be read back, and a kept one cannot return to every type of check.
  const isFinal = saved.passwordChanged || saved.check?.type !== from.check?.type
  toast(texts.saved, from.hasPassword && isFinal ? undefined : () => void undo())
}

function expecting(params: CheckParams, { check, hasPassword }: CheckSettingJson): CheckParams {
  return { ...params, expected: JSON.stringify({ check, hasPassword }) }
}

function restoreCheck(
  params: CheckParams,
  { check, hasPassword }: CheckSettingJson,
): Promise<unknown> {
  if (check === null) return sendCheck(params, null)
  const removesPassword = !hasPassword && fieldsOf(check.type).includes('password')
  return sendCheck(params, removesPassword ? { ...check, password: '' } : check)
}

interface ClusterProps {
  readonly service: ServiceResponse
  readonly value: string
  readonly onChange: (cluster: string) => void
}

function ClusterField({ service, value, onChange }: ClusterProps) {
  return (
    <>
      <FormField
        label={adminTexts().cluster}
        required
        pattern="\S+"
        list={CLUSTER_LIST_ID}
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
      <datalist id={CLUSTER_LIST_ID}>
        {[...new Set(service.instances.map(({ cluster }) => cluster))].map((cluster) => (
          <option key={cluster} value={cluster} />
        ))}
      </datalist>
    </>
  )
}

interface TestProps {
  readonly params: Omit<CheckParams, 'expected'>
  readonly check: Check
  readonly needsRole: boolean
}

/** The "Test now" button. A result is shown only while the form still matches the tested check. */
function CheckTest({ params, check, needsRole }: TestProps) {
  const texts = checkTexts()
  const [address, setAddress] = useState('')
  const [last, setLast] = useState<{ input: string; outcome: CheckTestResponse | string }>()
  const [isBusy, setBusy] = useState(false)
  const input = JSON.stringify([params, check, address])
  const outcome = last?.input === input ? last.outcome : undefined
  const status = useRef<HTMLDivElement>(null)
  const run = async (): Promise<void> => {
    const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(address.trim()) ?? []
    const isBadAddress = address.trim() !== '' && port === undefined
    const mistake = isBadAddress ? texts.invalidAddress : describeInvalidField(check)
    if (mistake !== undefined) {
      setLast({ input, outcome: mistake })
      return
    }
    setBusy(true)
    const request = {
      ...params,
      check: JSON.stringify(check),
      ip: bracketed ?? plain,
      port: unchecked(port),
    }
    const pending = callRoute('POST /service/check/test', request)
    setLast({ input, outcome: await pending.catch(userErrorMessage) })
    setBusy(false)
    requestAnimationFrame(() => status.current?.scrollIntoView({ block: 'nearest' }))
  }
  return (
    <div class="check-test">
      <FormField
        label={texts.testAddress}
        placeholder={texts.testHint}
        spellcheck={false}
        value={address}
        onInput={({ currentTarget }) => setAddress(currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || event.isComposing) return
          // Enter would otherwise save the untested check.
          event.preventDefault()
          if (!isBusy) void run()
        }}
      />
      <Button text={texts.test} disabledReason={isBusy ? texts.testing : undefined} onClick={run} />
      <div ref={status} role="status">
        {isBusy && <p class="quiet">{texts.testing}</p>}
        {!isBusy && typeof outcome === 'string' && <p class="note bad">{outcome}</p>}
        {!isBusy && typeof outcome === 'object' && <TestResults {...outcome} {...{ needsRole }} />}
      </div>
    </div>
  )
}

function TestResults({ total, results, needsRole }: CheckTestResponse & { needsRole: boolean }) {
  const texts = checkTexts()
  if (total === 0) return <p class="note">{texts.nothingTested}</p>
  const lacksRole = results.some(({ result, role }) => result === 'passed' && role === undefined)
  return (
    <>
      <ul>
        {results.map((result, i) => (
          <li key={i}>
            <code>{formatInstanceEndpoint(result)}</code> <CheckResult {...result} />
          </li>
        ))}
      </ul>
      {total > results.length && <p class="quiet">{texts.testedFirst(results.length, total)}</p>}
      {needsRole && lacksRole && <p class="note warn">{texts.noRole}</p>}
    </>
  )
}
