import type { InstanceJson, ServiceResponse, SaveWeightsBody } from '../../../api/services.ts'
import type { OtherDrainJson } from '../../../api/rules.ts'
import { ApiRequestError, callRoute, sendJson } from '../../api/client.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { choiceDialog, confirmDialog } from '../../components/confirm-dialog.tsx'
import { describeCause } from '../../components/failure-texts.ts'
import { toast } from '../../foundation/toast.tsx'
import {
  isActionApplicable,
  sendInstanceAction,
  sendRemoval,
  isDisabled,
  hasOwnDrain,
  sendReturn,
  sendUndrains,
  type ActionResult,
  type InstanceAction,
} from './instance-requests.ts'
import {
  instanceRowKey,
  formatInstanceEndpoint,
  instanceParamsOf,
  type InstanceId,
  type ServiceWithSubscribers,
  type ServiceIdParams,
} from './instance-params.ts'
import { askToEndOthers } from '../hosts/other-drains.ts'
import { ruleTexts } from '../hosts/rule-texts.ts'
import { detailTexts } from './admin-texts.ts'
import { describeOverride } from './override-note.tsx'
import { instanceOwners, withOwnerWarning } from './owners.tsx'
import type { WeightDraft } from './weight-shares.ts'
import { serviceTexts } from './texts.tsx'
import { confirmAndSend, ifRisky, sendGuarded } from '../../components/guard.ts'
import type { AskPreview } from '../../components/preview.ts'
import { previewChange, previewEdit } from './preview-change.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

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
  const params = instanceParamsOf(serviceId, instance)
  const request = confirmAndSend(
    previewEdit(serviceId, instance, { reset: true }),
    (guard) => callRoute('DELETE /instance/override', { ...params, ...guard }),
    { title, text, confirmText },
  )
  if (await toastOnError(request)) toast(overrideRemoved(address))
}

/** Clears the superseded mark of a former primary, given as `host:port`, after confirmation. */
export async function confirmAndReinstate(
  serviceId: ServiceIdParams,
  address: string,
): Promise<void> {
  const { reinstateTitle, reinstateText: text, reinstate: confirmText, reinstated } = detailTexts()
  if (!(await confirmDialog({ title: reinstateTitle(address), text, confirmText }))) return
  const [, ip = '', port] = /^\[?(.+?)\]?:(\d+)$/.exec(address) ?? []
  const request = callRoute('DELETE /service/superseded', {
    ...serviceId,
    ip,
    port: unchecked(port),
  })
  if (await toastOnError(request)) toast(reinstated(address))
}

/** Adds to the message of an instance's return that the instance is unhealthy, if it is. */
function withFailure(text: string, { failure }: InstanceJson): string {
  return failure === undefined
    ? text
    : `${text} ${serviceTexts().isUnhealthy(describeCause(failure))}`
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
    const preview = previewEdit(this.#serviceId, instance, { enabled: false })
    const request = this.#confirmAndAct(instance, 'drain', preview, texts.drain)
    if (!(await this.#run(request))) return
    const { changed } = await request
    toast(
      texts.draining(formatInstanceEndpoint(instance)),
      changed ? () => void this.#undrain(instance, { isUndo: true }) : undefined,
    )
  }

  /** Extends a drain to Nacos clients, so that the drain's end also brings the instance online. */
  async extendDrain(instance: InstanceJson): Promise<void> {
    // A script or client must still be able to end its own drain, and only that.
    const isManual = instance.drain?.by === 'operator' && instance.drain.owner === undefined
    if (!isManual) return this.setEnabled(instance, false)
    const request = sendGuarded((guard) =>
      sendInstanceAction(this.#serviceId, instance, 'drain', guard),
    )
    if (!(await this.#run(request))) return
    toast(serviceTexts().isOffline(formatInstanceEndpoint(instance)))
  }

  /** Returns an instance to traffic. Asks first if that ends its host's drain, or two reasons. */
  async returnToService(instance: InstanceJson): Promise<void> {
    const texts = serviceTexts()
    const isOff = isDisabled(instance)
    const isDrained = hasOwnDrain(instance)
    if (!instance.isHostDrained && !(isOff && isDrained))
      return isOff ? this.setEnabled(instance, true) : this.#undrain(instance)
    const address = formatInstanceEndpoint(instance)
    const reasons = [
      isOff && texts.wasTakenOffline,
      isDrained && texts.hasOwnDrain,
      instance.isHostDrained && texts.hasHostDrain,
    ]
    const title = texts.returnTitle(address)
    const text = reasons.filter(Boolean).join(' ')
    const preview = previewEdit(this.#serviceId, instance, { enabled: true, undrain: true })
    const request = confirmAndSend(
      preview,
      (guard) => sendReturn(this.#serviceId, instance, guard),
      { title, text, confirmText: texts.returnToService },
    )
    if (await this.#run(request)) await this.#finishReturn(instance, await request, texts.isOnline)
  }

  async #undrain(instance: InstanceJson, { isUndo = false } = {}): Promise<void> {
    const texts = serviceTexts()
    const preview = previewEdit(this.#serviceId, instance, { undrain: true })
    const request = this.#confirmAndAct(instance, 'undrain', preview, texts.returnToService)
    if (!(await this.#run(request))) return
    const { otherDrains = [] } = await request
    // An undo ends only the drain that it belongs to.
    if (isUndo && otherDrains.length > 0)
      toast(ruleTexts().othersStay(formatInstanceEndpoint(instance)))
    else await this.#finishReturn(instance, otherDrains, texts.undrained)
  }

  /** Offers to end the `drains` of other owners, and then says whether the instance is back. */
  async #finishReturn(
    instance: InstanceJson,
    drains: readonly OtherDrainJson[],
    describeReturn: (address: string) => string,
  ): Promise<void> {
    const subject = formatInstanceEndpoint(instance)
    if (await askToEndOthers({ subject, drains })) {
      if (!(await this.#run(sendUndrains(this.#serviceId, instance, { force: true })))) return
    } else if (drains.length > 0) return toast(ruleTexts().othersStay(subject))
    toast(withFailure(describeReturn(subject), instance))
  }

  async setEnabled(instance: InstanceJson, enabled: boolean): Promise<void> {
    const texts = serviceTexts()
    const preview = previewEdit(this.#serviceId, instance, { enabled })
    const confirmText = enabled ? texts.returnToService : texts.takeOffline
    const request = this.#confirmAndAct(instance, enabled ? 'on' : 'off', preview, confirmText)
    if (!(await this.#run(request))) return
    const ifEnabled =
      instance.drain !== null || instance.isHostDrained ? texts.staysDrained : texts.isOnline
    const text = enabled ? ifEnabled : texts.isOffline
    toast(text(formatInstanceEndpoint(instance)), () => void this.setEnabled(instance, !enabled))
  }

  async clearOverride(instance: InstanceJson): Promise<void> {
    const { override } = instance
    const lines = override ? describeOverride(override, instance) : []
    await confirmAndClearOverride(this.#serviceId, instance, lines)
    this.#refetch()
  }

  async remove(instance: InstanceJson): Promise<void> {
    if (instance.client?.isConnected === true) return this.#offerAlternatives(instance)
    const texts = serviceTexts()
    const { removeTitle, removeEphemeral, removePersistent } = detailTexts()
    const address = formatInstanceEndpoint(instance)
    const params = instanceParamsOf(this.#serviceId, instance)
    const effect = instance.isEphemeral ? removeEphemeral : removePersistent
    const text = withOwnerWarning(effect, instanceOwners(instance))
    const removal = confirmAndSend(
      () => callRoute('DELETE /instance', { ...params, dryRun: true }),
      (guard) => sendRemoval(this.#serviceId, instance, guard),
      { title: removeTitle(address), text, confirmText: texts.remove },
    )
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
    const preview = previewChange({ ...this.#serviceId }, edits)
    const body = { ...this.#serviceId, weights }
    const sending = confirmAndSend(
      preview,
      (guard) => sendJson('PUT /service/weights', body, guard),
      ifRisky(texts.saveWeights),
    )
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

  /** Sends an action. If its preview has risks, first asks with the button `confirmText`. */
  #confirmAndAct(
    instance: InstanceJson,
    action: InstanceAction,
    preview: AskPreview,
    confirmText: string,
  ): Promise<ActionResult> {
    return confirmAndSend(
      preview,
      (guard) => sendInstanceAction(this.#serviceId, instance, action, guard),
      ifRisky(confirmText),
    )
  }
}
