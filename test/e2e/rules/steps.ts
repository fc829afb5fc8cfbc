/**
 * The things that applications and operators do. Each step draws its arguments, writes itself into
 * the round's log, sends its requests, and makes the same change in the model.
 */
import { addressOf, OK, REFUSED, type Params } from './api.ts'
import type { Drain, Model, OverrideValues, Place, Routing } from './model.ts'
import type { Actor, Round } from './round.ts'

/** Returns false, without a request, if the step is not possible in the present state. */
export type Step = (round: Round) => Promise<boolean>

const ROUTES = [
  [],
  ['cluster=east', '*'],
  ['cluster=west', '*'],
  ['version=v2', '*'],
  ['version=v1'],
]
const CANARY_PERCENTAGES = [undefined, 0, 20, 20, 100]

export const STEPS: Readonly<Record<string, Step>> = {
  start: atPlace(isStopped, start),
  stop: atPlace(isRunning, stop),
  stopDrained: atPlace((model, it) => isRunning(model, it) && model.isHeldOut(it), stop),
  restart: atPlace(isRunning, restart),
  registerAgain: atPlace(isRunning, registerAgain),
  stopHook: atPlace((model, it) => model.registrations.get(it)?.isEnabled === true, runStopHook),
  deleteInstance: atPlace((model, it) => isRunning(model, it) && !it.isEphemeral, deleteInstance),
  drainInstance: atPlace(isRunning, drainInstance),
  drainHost: atPlace(() => true, drainHost),
  undrainInstance: atPlace((model, it) => model.drainsOf(it).length > 0, undrain),
  undrainHost: atPlace(
    (model, { ip }) => model.drainsOf(ip).length > 0,
    (round, { ip }) => undrain(round, ip),
  ),
  override: atPlace(isRunning, override),
  reset: atPlace((model, it) => model.overridesOf(it).length > 0, reset),
  route: atPlace(isRunning, (round, it) => setRouting(round, it, { route: round.pick(ROUTES) })),
  split: atPlace(isRunning, (round, it) =>
    setRouting(round, it, { canary: round.pick(CANARY_PERCENTAGES) }),
  ),
  rollback: atPlace(canRollBackTo, rollBack),
}

/** Returns a step that acts at one of the places that fit. */
function atPlace(
  fits: (model: Model, place: Place) => boolean,
  act: (round: Round, place: Place) => Promise<void>,
): Step {
  return async (round) => {
    const places = round.model.places.filter((place) => fits(round.model, place))
    if (places.length > 0) await act(round, round.pick(places))
    return places.length > 0
  }
}

function isRunning(model: Model, place: Place): boolean {
  return model.registrations.has(place)
}

function isStopped(model: Model, place: Place): boolean {
  return !model.registrations.has(place)
}

export function nameOf(subject: Drain['subject']): string {
  return typeof subject === 'string' ? `host ${subject}` : `${subject.service} ${subject.ip}`
}

async function start(round: Round, place: Place): Promise<void> {
  const isEnabled = !round.happens(0.1)
  round.note(`${nameOf(place)} registers${isEnabled ? '' : ' with enabled=false'}`)
  await round.api().register(place, isEnabled)
  round.model.start(place, isEnabled)
}

async function stop(round: Round, place: Place): Promise<void> {
  round.note(`${nameOf(place)} deregisters`)
  await round.api().deregister(place)
  round.model.stop(place)
}

async function restart(round: Round, place: Place): Promise<void> {
  const api = round.api()
  round.note(`${nameOf(place)} restarts`)
  await api.deregister(place)
  await api.register(place)
  round.model.start(place, true)
}

/** A client library repeats its registration after a reconnection, which changes nothing. */
async function registerAgain(round: Round, place: Place): Promise<void> {
  round.note(`${nameOf(place)} registers again`)
  await round.api().register(place, round.model.registrations.get(place)?.isEnabled)
}

/** A PUT also sets the weight and the metadata. Where those are overridden, the hook uses PATCH. */
async function runStopHook(round: Round, place: Place): Promise<void> {
  const setsOnlyEnabled = round.model.overridesOf(place).every(({ values }) => 'enabled' in values)
  const method = setsOnlyEnabled ? 'PUT' : 'PATCH'
  round.note(`a stop hook disables ${nameOf(place)} with ${method}`)
  await round.api().runStopHook(place, method)
  round.model.setStopHook(place, true)
}

async function deleteInstance(round: Round, place: Place): Promise<void> {
  const { user } = round.drawActor()
  round.note(`${user} deletes ${nameOf(place)}`)
  await round.api(user).call('DELETE /instance', { ...addressOf(place), acceptAll: true })
  round.model.delete(place)
}

/** An owner who drains a subject again never asks for less than before. */
async function drainInstance(round: Round, place: Place): Promise<void> {
  const actor = round.drawActor()
  const earlier = round.model.drainOf(place, actor.owner)
  const coversNacos = earlier?.coversNacos === true || round.happens(0.7)
  const drain = { subject: place, owner: actor.owner, coversNacos }
  await sendDrain(round, actor, drain, { nacos: coversNacos })
}

async function drainHost(round: Round, { ip }: Place): Promise<void> {
  const { model } = round
  const actor = round.drawActor()
  const ids = model.placesOf(ip).flatMap((place) => model.registrations.get(place)?.id ?? [])
  const keep =
    ids.length === 0 || model.drainOf(ip, actor.owner) !== undefined || round.happens(0.8)
  const drain = { subject: ip, owner: actor.owner, coversNacos: true }
  const onlyIds = keep ? undefined : ids
  await sendDrain(round, actor, { ...drain, onlyIds }, { keep, allowEmpty: ids.length === 0 })
}

/** Sends a drain, and judges the guard's verdict on it. */
async function sendDrain(
  round: Round,
  actor: Actor,
  drain: Omit<Drain, 'remembered'>,
  options: Params,
): Promise<void> {
  const all = { ...options, acceptAll: round.happens(0.2) }
  const after = round.model.copy()
  after.drain(drain)
  const verdicts = all.acceptAll ? [OK] : listVerdicts(round.model, after, drain.subject)
  const { path, params } = targetOf(drain.subject)
  round.note(`${actor.text} drains ${nameOf(drain.subject)} ${JSON.stringify(all)}`)
  const api = round.api(actor.user)
  const { status, text } = await api.send(`POST ${path}`, { ...params, ...all, owner: actor.label })
  if (!verdicts.includes(status))
    throw new Error(`the drain got ${status}, but should get ${verdicts.join(' or ')}: ${text}`)
  if (status === OK) round.model.drain(drain)
  else round.note('  which is refused')
}

/**
 * Returns the statuses with which the guard may respond to a drain. The cases, in order:
 *
 * 1. The drain empties a name whose service has another instance, present or remembered. It must
 *    be refused.
 * 2. It empties a name whose service has no other instance, or concerns a service with a split.
 *    The guard's exceptions decide, which the judge of risks tests.
 * 3. Every name keeps an address. The drain must proceed.
 */
function listVerdicts(before: Model, after: Model, subject: Drain['subject']): readonly number[] {
  const drained = before.placesOf(subject)
  const emptied = before.services.filter(
    (it) => before.answer(it, 'dns').length > 0 && after.answer(it, 'dns').length === 0,
  )
  const others = before.places.filter((it) => !drained.includes(it) && before.isKnown(it))
  if (others.some(({ service }) => emptied.includes(service))) return [REFUSED]
  const hasSplit = drained.some(({ service }) => before.routingOf(service).canary !== undefined)
  return emptied.length > 0 || hasSplit ? [OK, REFUSED] : [OK]
}

function targetOf(subject: Drain['subject']): { readonly path: string; readonly params: Params } {
  return typeof subject === 'string'
    ? { path: '/hosts/drain', params: { ip: subject } }
    : { path: '/instance/drain', params: addressOf(subject) }
}

async function undrain(round: Round, subject: Drain['subject']): Promise<void> {
  const actor = round.drawActor()
  const force = round.happens(0.3)
  const { path, params } = targetOf(subject)
  round.note(`${actor.text} undrains ${nameOf(subject)}${force ? ' with force' : ''}`)
  const all = { ...params, owner: actor.label, force }
  const text = await round.api(actor.user).call(`DELETE ${path}`, all)
  round.model.undrain(subject, force ? undefined : actor.owner)
  if (!round.isPreviousRelease) expectOtherDrains(round.model, subject, text)
}

/** The response must name each drain that the subject still has, and no drain that has ended. */
function expectOtherDrains(model: Model, subject: Drain['subject'], text: string): void {
  const { otherDrains = [] } = JSON.parse(text) as {
    otherDrains?: readonly { by: string; owner?: string }[]
  }
  const named = otherDrains.map(({ by, owner }) => owner ?? by)
  const required = model.drainsOf(subject).map(({ owner }) => owner)
  const overlapping = model.placesOf(subject).flatMap((place) => [place, place.ip])
  const allowed = new Set(overlapping.flatMap((it) => model.drainsOf(it)).map(({ owner }) => owner))
  const isComplete = required.every((owner) => named.includes(owner))
  if (!isComplete || named.some((owner) => !allowed.has(owner)))
    throw new Error(`otherDrains should name [${required.join(', ')}]: ${text}`)
}

/** All overrides of an instance have one scope, because the manual does not define a mixture. */
async function override(round: Round, place: Place): Promise<void> {
  const { user } = round.drawActor()
  // An override of metadata with the client's own value would store nothing.
  const otherVersion = place.version === 'v1' ? 'v2' : 'v1'
  const values = round.pick<OverrideValues>([
    { enabled: false },
    { enabled: true },
    { weight: 3 },
    { version: otherVersion },
    { version: otherVersion, weight: 2 },
  ])
  const [earlier] = round.model.overridesOf(place)
  const hasAddressScope = earlier?.hasAddressScope ?? (place.isEphemeral && round.happens(0.3))
  const { enabled, weight, version } = values
  const scope = hasAddressScope ? 'address' : undefined
  const metadata = version === undefined ? undefined : JSON.stringify({ version })
  round.note(`${user} overrides ${nameOf(place)} ${JSON.stringify({ ...values, scope })}`)
  const params = { ...addressOf(place), enabled, weight, metadata, scope, acceptAll: true }
  await round.api(user).call('POST /instance/override', params)
  round.model.override(place, values, hasAddressScope)
}

async function reset(round: Round, place: Place): Promise<void> {
  const { user } = round.drawActor()
  round.note(`${user} resets ${nameOf(place)}`)
  await round.api(user).call('DELETE /instance/override', { ...addressOf(place), acceptAll: true })
  round.model.reset(place)
}

async function setRouting(round: Round, place: Place, change: Partial<Routing>): Promise<void> {
  const { service } = place
  const routing = { ...round.model.routingOf(service), ...change }
  const to = {
    ...(routing.route.length > 0 && { 'dns.route': routing.route.join(';') }),
    ...(routing.canary !== undefined && { 'dns.split': `version=v2:${routing.canary}` }),
  }
  const api = round.api(round.drawActor().user)
  round.note(`${service} gets the routing ${JSON.stringify(to)}`)
  const from = (await api.findService(service))?.metadata
  await api.call('PUT /service/metadata', { acceptAll: true }, { serviceName: service, from, to })
  round.model.routings.set(service, routing)
}

/** Returns true if the service has a canary, and the place an instance of the old version. */
function canRollBackTo(model: Model, place: Place): boolean {
  const instance = model.instancesOf(place.service).find((it) => it.place === place)
  const { canary = 0 } = model.routingOf(place.service)
  return canary > 0 && instance?.version === 'v1' && instance.state === 'well'
}

async function rollBack(round: Round, { service }: Place): Promise<void> {
  const { user } = round.drawActor()
  round.note(`${user} rolls ${service} back`)
  await round.api(user).call('PUT /service/canary', { serviceName: service, decision: 'rollback' })
  round.model.routings.set(service, { ...round.model.routingOf(service), canary: 0 })
}
