import type { GuardJson } from '../../../api/risks.ts'
import type { InstanceJson, ServiceSummaryJson } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import { namespaceId } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { confirmPreview, ifRisky, runGuardedJob } from '../../components/guard.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import {
  INVERSE_ACTION,
  sendInstanceAction,
  isActionApplicable,
  type InstanceAction,
  isDisabled,
  type UndrainOptions,
} from '../service-detail/instance-requests.ts'
import { formatInstanceEndpoint, type ServiceIdParams } from '../service-detail/instance-params.ts'
import { askToEndOthers, type RemainingDrains } from '../hosts/other-drains.ts'
import { ruleTexts } from '../hosts/rule-texts.ts'

import { bulkTexts } from './texts.ts'
import { mergeReports } from '../../components/risks.ts'
import { previewChange } from '../service-detail/preview-change.ts'

/** `undrain` ends the drains. If there are none, it brings the offline instances online. */
export type BulkAction = Exclude<InstanceAction, 'on'>

interface Target {
  readonly serviceId: ServiceIdParams
  readonly instance: InstanceJson
}

/** Applies an action to all instances of several services and offers an undo. */
export async function applyBulkAction(
  rows: readonly ServiceSummaryJson[],
  action: BulkAction,
): Promise<void> {
  // Capture the namespace, because the user may switch while the requests run.
  const nsId = namespaceId.value
  const confirmation =
    action === 'undrain'
      ? Promise.resolve({})
      : confirmPreview(() => previewWithdrawal(nsId, rows), ifRisky(bulkTexts().actions[action]))
  if (!(await toastOnError(confirmation))) return
  let targets: readonly Target[] = []
  const lookup = Promise.all(rows.map((row) => targetsOf(nsId, row)))
  if (!(await toastOnError(lookup.then((lists) => (targets = lists.flat()))))) return
  const select = (step: InstanceAction): readonly Target[] =>
    targets.filter(({ instance }) => isActionApplicable(instance, step))
  if (action !== 'undrain') return run(select(action), action, { confirmed: await confirmation })
  const step = select(action).length > 0 ? action : 'on'
  const { length } = targets.filter(
    ({ instance }) => instance.isHostDrained ?? (step !== 'on' && isDisabled(instance)),
  )
  await run(select(step), step, { note: length === 0 ? '' : ` ${bulkTexts().stillOut(length)}` })
}

/** Returns the server's preview of taking all instances of some services out of traffic. */
async function previewWithdrawal(
  nsId: string,
  rows: readonly ServiceSummaryJson[],
): Promise<GuardJson> {
  const previews = rows.map(({ group, name }) =>
    previewChange({ namespaceId: nsId, groupName: group, serviceName: name, all: true }),
  )
  return mergeReports(await Promise.all(previews.map((ask) => ask())))
}

async function targetsOf(
  nsId: string,
  { group, name }: ServiceSummaryJson,
): Promise<readonly Target[]> {
  const serviceId = { namespaceId: nsId, groupName: group, serviceName: name }
  const { instances } = await callRoute('GET /service', { ...serviceId })
  return instances.map((instance) => ({ serviceId, instance }))
}

interface RunOptions {
  readonly confirmed?: GuardJson
  readonly note?: string
  /** An undo does not offer to end the drains of other owners. */
  readonly isUndo?: boolean
}

async function run(
  targets: readonly Target[],
  action: InstanceAction,
  { confirmed = {}, note = '', isUndo = false }: RunOptions,
): Promise<void> {
  const texts = bulkTexts()
  if (targets.length === 0) {
    toast(texts.nothingToDo + note)
    return
  }
  const held = new Map<Target, RemainingDrains>()
  const send = async (target: Target, options: UndrainOptions): Promise<void> => {
    const { serviceId, instance } = target
    const { otherDrains: drains } = await sendInstanceAction(serviceId, instance, action, options)
    const subject = `${serviceId.serviceName} ${formatInstanceEndpoint(instance)}`
    if (drains === undefined) held.delete(target)
    else held.set(target, { subject, drains })
  }
  const own = await runGuardedJob(texts.inProgress[action], targets, send, confirmed)
  const endsOthers = !isUndo && (await askToEndOthers(...held.values()))
  const forced = endsOthers
    ? await runGuardedJob(texts.inProgress[action], [...held.keys()], (target, guard) =>
        send(target, { ...guard, force: true }),
      )
    : undefined

  const done = own.done.filter((target) => !held.has(target))
  const error = own.error ?? forced?.error
  const heldNote = held.size === 0 ? '' : ` ${ruleTexts().instancesStay(held.size)}`
  const summary = texts.done[action](done.length) + heldNote + note
  const rest = targets.length - own.done.length
  const text = [summary, rest > 0 && texts.unchanged(rest), error].filter(Boolean).join(' ')
  const report = error === undefined ? toast : toastFailure
  const undo = (): void => void run(done, INVERSE_ACTION[action], { isUndo: true })
  // Nobody can bring back a drain in another's name.
  report(text, done.length === 0 || endsOthers ? undefined : undo)
}
