import type { InstanceJson, ServiceResponse, SaveWeightsBody } from '../../../api/services.ts'
import { ApiRequestError, callRoute, sendJson } from '../../api/client.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { choiceDialog, confirmDialog } from '../../components/confirm-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import { shortTime } from '../../components/time.tsx'
import {
  isActionApplicable,
  sendInstanceAction,
  sendKeepOffline,
  sendRemoval,
  sendNacosDrain,
  isDisabled,
  hasOwnDrain,
  sendReturn,
} from './instance-requests.ts'
import {
  instanceRowKey,
  formatInstanceEndpoint,
  instanceParamsOf,
  type InstanceId,
  type ServiceWithSubscribers,
  type ServiceIdParams,
} from './instance-params.ts'
import { detailTexts } from './admin-texts.ts'
import { describeOverride, ownOverrideOf } from './override-note.tsx'
import { instanceOwners, withOwnerWarning } from './owners.tsx'
import { subscriberWarning } from './drain-safety.ts'
import type { WeightDraft } from './weight-shares.ts'
import { serviceTexts } from './texts.tsx'
import { describeRisks, hasRisks } from '../../components/risks.ts'
import { previewChange, previewEdit, type ServicePreview } from './preview-change.ts'
import { riskTexts } from '../../components/risk-texts.ts'

/** Removes an override after confirmation. `lines` describe the values that are lost. */
export async function confirmAndClearOverride(
  serviceId: ServiceIdParams,
  instance: InstanceId,
  lines: readonly string[],
): Promise<void> {
  const { removeOverrideTitle, removeOverrideText } = detailTexts()
  const { removeOverride: confirmText, overrideRemoved } = serviceTexts()
  const address = formatInstanceEndpoint(instance)
  const title = removeOverrideTitle(address)
  const text = removeOverrideText(lines.join('; '))
  const warnings = describeRisks(await previewEdit(serviceId, instance, { reset: true }))
  if (!(await confirmDialog({ title, text, confirmText, warnings }))) return
  const request = callRoute('DELETE /instance/override', instanceParamsOf(serviceId, instance))
  if (await toastOnError(request)) toast(overrideRemoved(address))
}

/** Clears the superseded mark of a former primary, given as `host:port`, after confirmation. */
export async function confirmAndReinstate(
  serviceId: ServiceIdParams,
  address: string,
): Promise<void> {
  const { reinstateTitle, reinstateText: text, reinstate: confirmText, reinstated } = detailTexts()
  if (!(await confirmDialog({ title: reinstateTitle(address), text, confirmText }))) return
  const [, ip, port] = /^\[?(.+?)\]?:(\d+)$/.exec(address) ?? []
  const request = callRoute('DELETE /service/superseded', { ...serviceId, ip, port })
  if (await toastOnError(request)) toast(reinstated(address))
}

/** Operator actions on a service's instances. Each shows a toast, with an undo where possible. */
export class InstanceActions {
  readonly #serviceId: ServiceIdParams
  readonly #service: ServiceWithSubscribers
  readonly #refetch: () => void
  readonly #setService: (service: ServiceResponse) => void

  constructor(
    serviceId: ServiceIdParams,
    service: ServiceWithSubscribers,
    refetch: () => void,
    setService: (now: ServiceResponse) => void,
  ) {
    this.#serviceId = serviceId
    this.#service = service
    this.#refetch = refetch
    this.#setService = setService
  }

  async drain(instance: InstanceJson): Promise<void> {
    const texts = serviceTexts()
    const impact = await previewEdit(this.#serviceId, instance, { enabled: false })
    if (!(await this.#confirmRisk(impact, texts.drain))) return
    let clearAt = ''
    const isDone = await this.#run(
      sendInstanceAction(this.#serviceId, instance, 'drain').then(({ clearOfCachesAt = '' }) => {
        clearAt = clearOfCachesAt
      }),
    )
    if (!isDone) return
    const isUsed = subscriberWarning(this.#service, instance) !== undefined
    const text = isUsed || impact.namesAtRisk?.length ? texts.drainingDns : texts.draining
    toast(
      text(formatInstanceEndpoint(instance), shortTime(clearAt, true)),
      () => void this.undrain(instance),
    )
  }

  /** Extends a drain to Nacos clients, so that the drain's end also brings the instance online. */
  async extendDrain(instance: InstanceJson): Promise<void> {
    // A script or client must still be able to end its own drain, and only that.
    const isManual = instance.drain?.by === 'operator' && instance.drain.owner === undefined
    if (!isManual || instance.copiedFrom !== undefined) return this.setEnabled(instance, false)
    if (!(await this.#run(sendNacosDrain(this.#serviceId, instance)))) return
    toast(serviceTexts().isOffline(formatInstanceEndpoint(instance)))
  }

  /** Returns an instance to traffic. Asks first if that ends its host's drain, or two reasons. */
  async returnToService(instance: InstanceJson): Promise<void> {
    const texts = serviceTexts()
    const isOff = isDisabled(instance)
    const isDrained = hasOwnDrain(instance)
    if (!instance.isHostDrained && !(isOff && isDrained))
      return isOff ? this.setEnabled(instance, true) : this.undrain(instance)
    const address = formatInstanceEndpoint(instance)
    const reasons = [
      isOff && texts.wasTakenOffline,
      isDrained && texts.hasOwnDrain,
      instance.isHostDrained && texts.hasHostDrain,
    ]
    const title = texts.returnTitle(address)
    const text = reasons.filter(Boolean).join(' ')
    const preview = await previewEdit(this.#serviceId, instance, { enabled: true, undrain: true })
    const question = { title, text, warnings: describeRisks(preview) }
    if (!(await confirmDialog({ ...question, confirmText: texts.returnToService }))) return
    if (await this.#run(sendReturn(this.#serviceId, instance))) toast(texts.isOnline(address))
  }

  async undrain(instance: InstanceJson): Promise<void> {
    const impact = await previewEdit(this.#serviceId, instance, { undrain: true })
    if (!(await this.#confirmRisk(impact, serviceTexts().returnToService))) return
    const isDone = await this.#run(sendInstanceAction(this.#serviceId, instance, 'undrain'))
    if (isDone) toast(serviceTexts().undrained(formatInstanceEndpoint(instance)))
  }

  async setEnabled(instance: InstanceJson, enabled: boolean): Promise<void> {
    const texts = serviceTexts()
    const impact = await previewEdit(this.#serviceId, instance, { enabled })
    if (!(await this.#confirmRisk(impact, enabled ? texts.returnToService : texts.takeOffline)))
      return
    const action = enabled ? 'on' : 'off'
    if (!(await this.#run(sendInstanceAction(this.#serviceId, instance, action)))) return
    const ifEnabled =
      instance.drain !== null || instance.isHostDrained ? texts.staysDrained : texts.isOnline
    const text = enabled ? ifEnabled : texts.isOffline
    toast(text(formatInstanceEndpoint(instance)), () => void this.setEnabled(instance, !enabled))
  }

  async keepOffline(instance: InstanceJson): Promise<void> {
    await this.#run(sendKeepOffline(this.#serviceId, instance))
  }

  async clearOverride(instance: InstanceJson): Promise<void> {
    const override = ownOverrideOf(instance)
    const lines = override ? describeOverride(override) : []
    await confirmAndClearOverride(this.#serviceId, instance, lines)
    this.#refetch()
  }

  async remove(instance: InstanceJson): Promise<void> {
    if (instance.client?.isConnected === true) return this.#offerAlternatives(instance)
    const texts = serviceTexts()
    const { removeTitle, removeEphemeral, removePersistent } = detailTexts()
    const address = formatInstanceEndpoint(instance)
    const impact = await previewEdit(this.#serviceId, instance, { enabled: false })
    const last = impact.namesAtRisk?.length ? `${texts.removesLast} ` : ''
    const effect = instance.isEphemeral ? removeEphemeral : removePersistent
    const text = withOwnerWarning(last + effect, instanceOwners(instance))
    const question = { title: removeTitle(address), text, warnings: describeRisks(impact) }
    if (!(await confirmDialog({ ...question, confirmText: texts.remove }))) return
    const removal = sendRemoval(this.#serviceId, instance)
    if (!(await this.#run(removal))) return
    const held = await removal
    if (held === undefined) toast(texts.removed(address))
    else await this.#offerAlternatives(held)
  }

  /** Explains that a connected client holds an instance, and offers to stop its traffic instead. */
  async #offerAlternatives(instance: InstanceJson): Promise<void> {
    const { drain, takeOffline } = serviceTexts()
    const { heldTitle, heldText: text } = detailTexts()
    const choices = [
      ...(isActionApplicable(instance, 'drain') ? [drain] : []),
      ...(isActionApplicable(instance, 'off') ? [takeOffline] : []),
    ]
    const title = heldTitle(formatInstanceEndpoint(instance))
    const choice = await choiceDialog({ title, text, choices })
    if (choice === drain) await this.drain(instance)
    if (choice === takeOffline) await this.setEnabled(instance, false)
  }

  /**
   * Saves all edited weights atomically, if they still have the values in `seen`. Returns false if
   * nothing was saved.
   */
  async saveWeights(
    draft: WeightDraft,
    seen: WeightDraft,
    onConflict: () => void,
  ): Promise<boolean> {
    const weights = this.#service.instances.flatMap((instance) => {
      const { ip, port, cluster, weight } = instance
      const from = seen.get(instanceRowKey(instance)) ?? weight
      const to = draft.get(instanceRowKey(instance))
      return to === undefined || to === weight ? [] : [{ ip, port, cluster, from, to }]
    })
    return this.#putWeights(weights, true, onConflict)
  }

  async #putWeights(
    weights: SaveWeightsBody['weights'],
    mayUndo: boolean,
    onConflict?: () => void,
  ): Promise<boolean> {
    const texts = serviceTexts()
    const edits = weights.map(({ from: _from, to, ...target }) => ({ ...target, weight: to }))
    const impact = await previewChange({ ...this.#serviceId }, edits)
    if (!(await this.#confirmRisk(impact, texts.saveWeights))) return false
    const body = { ...this.#serviceId, weights }
    const sending = sendJson('PUT /service/weights', body)
    // Apply the response at once. If the old weight flashed back, the input would lose its
    // selection.
    const saving = sending.then(this.#setService, (error: unknown) => {
      const isConflict = error instanceof ApiRequestError && error.status === 409
      if (isConflict) onConflict?.()
      throw isConflict ? new ApiRequestError(409, texts.weightsChanged) : error
    })
    if (!(await this.#run(saving))) return false
    const reversed = weights.map(({ from, to, ...target }) => ({ ...target, from: to, to: from }))
    toast(texts.saved, mayUndo ? () => void this.#putWeights(reversed, false) : undefined)
    return true
  }

  async #run(request: Promise<unknown>): Promise<boolean> {
    const isDone = await toastOnError(request)
    this.#refetch()
    return isDone
  }

  /** Asks for confirmation if any name is at risk. */
  async #confirmRisk(impact: ServicePreview, confirmText: string): Promise<boolean> {
    const texts = serviceTexts()
    const { namesAtRisk = [], namesOnZeroShare = [] } = impact
    const [names, title, detail] =
      namesAtRisk.length > 0
        ? [namesAtRisk, texts.lastHealthy, texts.lastHealthyDetail]
        : [namesOnZeroShare, texts.zeroShare, texts.zeroShareDetail]
    const question = { confirmText, warnings: describeRisks(impact) }
    if (names.length > 0)
      return confirmDialog({ ...question, title, text: `${names.join(', ')}: ${detail}` })
    return !hasRisks(impact) || confirmDialog({ ...question, title: riskTexts().title, text: '' })
  }
}
