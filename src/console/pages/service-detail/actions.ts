import type {
  ImpactResponse,
  InstanceEditJson,
  InstanceJson,
  ServiceResponse,
  SaveWeightsBody,
} from '../../../api/services.ts'
import { ApiRequestError, apiSend, sendJson } from '../../api/client.ts'
import { toastOnError } from '../../shell/error-toast.ts'
import { choiceDialog, confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toast } from '../../shell/toast.tsx'
import { shortTime } from '../../components/time.tsx'
import {
  isActionApplicable,
  sendInstanceAction,
  sendKeepOffline,
  sendRemoval,
  OVERRIDE_API,
  sendNacosDrain,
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
import { describeOverride } from './override-note.tsx'
import { instanceOwners, withOwnerWarning } from './owners.tsx'
import { subscriberWarning } from './drain-safety.ts'
import type { WeightDraft } from './weight-shares.ts'
import { serviceTexts } from './texts.tsx'

/** Removes an override after confirmation. `lines` describe the values that are lost. */
export async function confirmAndClearOverride(
  serviceId: ServiceIdParams,
  instance: InstanceId,
  lines: readonly string[],
): Promise<void> {
  const { removeOverrideTitle, removeOverrideText } = detailTexts()
  const { removeOverride: confirmText, overrideRemoved } = serviceTexts()
  const address = formatInstanceEndpoint(instance)
  const [title, text] = [removeOverrideTitle(address), removeOverrideText(lines.join('; '))]
  if (!(await confirmDialog({ title, text, confirmText }))) return
  const request = apiSend('DELETE', OVERRIDE_API, instanceParamsOf(serviceId, instance))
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
  const request = apiSend('DELETE', 'cairn/v1/service/superseded', { ...serviceId, ip, port })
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
    const names = await this.#namesServedOnlyBy(instance)
    if (!(await this.#confirmRisk(names, texts.drain))) return
    let clearAt = ''
    const isDone = await this.#run(
      sendInstanceAction(this.#serviceId, instance, 'drain').then(({ clearOfCachesAt = '' }) => {
        clearAt = clearOfCachesAt
      }),
    )
    if (!isDone) return
    const isUsed = subscriberWarning(this.#service, instance) !== undefined
    const text = isUsed || names.length > 0 ? texts.drainingDns : texts.draining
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
    toast(
      serviceTexts().isOffline(formatInstanceEndpoint(instance)),
      () => void this.setEnabled(instance, true),
    )
  }

  async undrain(instance: InstanceJson): Promise<void> {
    const isDone = await this.#run(sendInstanceAction(this.#serviceId, instance, 'undrain'))
    if (isDone) toast(serviceTexts().undrained(formatInstanceEndpoint(instance)))
  }

  async setEnabled(instance: InstanceJson, enabled: boolean): Promise<void> {
    const texts = serviceTexts()
    const names = enabled ? [] : await this.#namesServedOnlyBy(instance)
    if (!(await this.#confirmRisk(names, texts.takeOffline))) return
    const action = enabled ? 'on' : 'off'
    if (!(await this.#run(sendInstanceAction(this.#serviceId, instance, action)))) return
    const text = enabled ? texts.isOnline : texts.isOffline
    toast(text(formatInstanceEndpoint(instance)), () => void this.setEnabled(instance, !enabled))
  }

  async keepOffline(instance: InstanceJson): Promise<void> {
    await this.#run(sendKeepOffline(this.#serviceId, instance))
  }

  async clearOverride(instance: InstanceJson): Promise<void> {
    const lines = instance.override ? describeOverride(instance.override) : []
    await confirmAndClearOverride(this.#serviceId, instance, lines)
    this.#refetch()
  }

  async remove(instance: InstanceJson): Promise<void> {
    if (instance.client?.isConnected === true) return this.#offerAlternatives(instance)
    const texts = serviceTexts()
    const { removeTitle, removeEphemeral, removePersistent } = detailTexts()
    const address = formatInstanceEndpoint(instance)
    const last = (await this.#namesServedOnlyBy(instance)).length > 0 ? `${texts.removesLast} ` : ''
    const effect = instance.isEphemeral ? removeEphemeral : removePersistent
    const text = withOwnerWarning(last + effect, instanceOwners(instance))
    if (!(await confirmDialog({ title: removeTitle(address), text, confirmText: texts.remove })))
      return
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

  /** Saves all edited weights atomically. Returns false if nothing was saved. */
  async saveWeights(draft: WeightDraft): Promise<boolean> {
    const weights = this.#service.instances.flatMap((instance) => {
      const { ip, port, cluster, weight: from } = instance
      const to = draft.get(instanceRowKey(instance))
      return to === undefined || to === from ? [] : [{ ip, port, cluster, from, to }]
    })
    const edits = weights.map(({ ip, port, cluster, to }) => ({ ip, port, cluster, weight: to }))
    const names = edits.some(({ weight }) => weight === 0) ? await this.#namesAtRisk(edits) : []
    if (!(await this.#confirmRisk(names, serviceTexts().saveWeights))) return false
    return this.#putWeights(weights, true)
  }

  async #putWeights(weights: SaveWeightsBody['weights'], mayUndo: boolean): Promise<boolean> {
    const texts = serviceTexts()
    const body = { ...this.#serviceId, weights }
    const sending = sendJson<ServiceResponse>('PUT', 'cairn/v1/service/weights', body)
    // Apply the response at once. If the old weight flashed back, the input would lose its
    // selection.
    const saving = sending.then(this.#setService, (error: unknown) => {
      const isConflict = error instanceof ApiRequestError && error.status === 409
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

  /** Returns the names that edits would leave without a healthy instance, if the server tells. */
  async #namesAtRisk(edits: readonly InstanceEditJson[]): Promise<readonly string[]> {
    const params = { ...this.#serviceId, instances: JSON.stringify(edits) }
    const request = apiSend<ImpactResponse>('POST', 'cairn/v1/service/impact', params)
    return (await request.catch(() => undefined))?.namesAtRisk ?? []
  }

  #namesServedOnlyBy({ ip, port, cluster, isEphemeral }: InstanceJson): Promise<readonly string[]> {
    return this.#namesAtRisk([{ ip, port, cluster, isEphemeral, enabled: false }])
  }

  /** Asks for confirmation if any name is at risk. */
  async #confirmRisk(names: readonly string[], confirmText: string): Promise<boolean> {
    const { lastHealthy: title, lastHealthyDetail } = serviceTexts()
    const text = `${names.join(', ')}: ${lastHealthyDetail}`
    return names.length === 0 || confirmDialog({ title, text, confirmText })
  }
}
