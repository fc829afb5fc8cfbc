/**
 * Makes seeded random changes on a real server, and resolves the names before and after each.
 * It asks for A and AAAA from each site and each view, transfers the zone as a secondary does, and
 * lets a Nacos client subscribe in every second round. It checks both directions of two rules:
 *
 * - Every name that gets worse must be announced, and every announced name must get worse.
 * - A change without any safety flag must be refused exactly if it does a harm that `refusals.ts`
 *   does not excuse. The refusal must change nothing. The judge then accepts the risks, and so
 *   learns what the change does.
 *
 * Health never changes here. `callers/judge.ts` judges services whose servers fail and die, and
 * `races.ts` judges commands that run at the same time, or are killed.
 */
import { createSocket } from 'node:dgram'
import { join } from 'node:path'
import { inspect, isDeepStrictEqual } from 'node:util'
import type { ServiceResponse } from '../../../src/api/services.ts'
import { LOOKUP_WORDS, QUEUE_WORDS } from '../../../src/core/dns/callers/caller-table.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { seedObservation } from '../../support/caller-table.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'
import {
  CLIENT_FLAGS,
  CLIENTS,
  exists,
  getsOnlyCanary,
  listHarms,
  listUnservedParts,
  observe,
  transferAddressNames,
  type ClientName,
  type Observed,
  type Upstream,
} from './answers.ts'
import {
  aliasName,
  ANCHOR,
  CHANGES,
  recordNames,
  SECRET,
  serviceName,
  SERVICES,
  VERSIONS,
  type Change,
} from './changes.ts'
import { Operator, type Announcement, type Consent, type Reply } from './operator.ts'
import { hasReasonToWait, isExcused, type Observation } from './refusals.ts'

const ROUND = 40
const BUILDERS = ['PUT /definitions', 'POST /records/import', 'PUT /record']
const ROUTES = [...Object.keys(CHANGES), ...BUILDERS, ...BUILDERS, ...BUILDERS, 'DELETE /record']
/** The risks that an instance can cause by becoming healthy. */
const LATER_KINDS = new Set([
  'address_lost',
  'site_unserved',
  'part_unserved',
  'empty_share',
  'zero_share_lifted',
])
/** A release first names its risks, and then the instances for which it would wait. */
const REFUSALS_MAX = 3

interface Site extends Observation {
  /** By a service's name, the site whose own canary gets all of the site's lookups. */
  readonly sitesOnCanary: ReadonlyMap<string, string>
  /** The names that have an address in a transfer of the round's zone, if that zone exists. */
  readonly transferred: ReadonlySet<string> | undefined
}

/** A drawn change, and the way in which it is made. */
interface Attempt {
  readonly id: string
  readonly route: string
  readonly change: Change
  readonly isCommand: boolean
  readonly description: string
}

/** Starts a server that has observed lookups for two days. `command` is that of another build. */
export function startObservingServer(upstream: Upstream, command?: string): Promise<TestServer> {
  const folder = makeDirectory()
  seedObservation(join(folder, 'data'))
  const flags = ['--health.checks=true', '--dns.ttl=0s', `--dns.forward=${upstream.address}`]
  return TestServer.start({ flags: [...flags, ...CLIENT_FLAGS], command }, folder)
}

export class Judge implements Disposable {
  readonly faults: string[] = []
  /** How often each route and command has succeeded, and each kind of risk has occurred. */
  readonly counts: Map<string, number> = new Map()
  readonly #server: TestServer
  readonly #operator: Operator
  readonly #clients: Readonly<Record<ClientName, DnsClient>>
  /** Receives the pushes for the subscriber, and ignores them. */
  readonly #pushes = createSocket('udp4').bind(0, '127.0.0.1')
  readonly #asked = new Set<string>()
  readonly #rng: SeededRng

  /** With `command`, that build runs the commands. */
  constructor(server: TestServer, seed: number, command?: string) {
    this.#server = server
    this.#operator = new Operator(server, command)
    const from = (source: string): DnsClient => new DnsClient(server.dns, '127.0.0.1', source)
    const { inside, outside, east, west } = CLIENTS
    this.#clients = {
      inside: from(inside),
      outside: from(outside),
      east: from(east),
      west: from(west),
    }
    this.#rng = new SeededRng(seed)
  }

  /** Makes `count` changes that the server accepts. Each round has new names. */
  async run(count: number): Promise<void> {
    for (const service of [SECRET, ANCHOR]) await this.#operator.send(['PUT /instance', service])
    for (let made = 0; made < count;) {
      const id = `r${made / ROUND}`
      await this.#operator.send([
        'POST /nacos/v3/admin/core/namespace',
        { namespaceId: id, namespaceName: id },
      ])
      let site = await this.#observe(id)
      for (const end = Math.min(count, made + ROUND); made < end;) {
        const route = site.services.size === 0 ? 'PUT /definitions' : this.#pick(ROUTES)
        const change = CHANGES[route]?.({ id, services: site.services, pick: this.#pick })
        if (change === undefined) continue
        const isCommand = change.argv !== undefined && this.#pick([true, false])
        const way = isCommand ? [change.argv?.join(' '), change.file] : [route, change.form]
        const description = `${made} ${JSON.stringify(way)}`
        const before = site
        const result = await this.#judgeChange({ id, route, change, isCommand, description }, site)
        site = result.after
        if (!result.isMade) continue
        this.#count(isCommand ? `cairn ${change.argv?.[0]}` : route)
        if (before.services.has('quiet') && !site.services.has('quiet')) this.#count('unasked name')
        made++
      }
      for (const [name, { instances }] of site.services) {
        for (const { ip, port, cluster: clusterName } of instances) {
          const form = { namespaceId: id, serviceName: name, ip, port, clusterName }
          await this.#operator.send([
            'DELETE /nacos/v3/admin/ns/instance',
            { ...form, ephemeral: false },
          ])
        }
      }
    }
  }

  [Symbol.dispose](): void {
    for (const client of Object.values(this.#clients)) client[Symbol.dispose]()
    this.#pushes.close()
  }

  readonly #pick = <Item>(items: readonly Item[]): Item =>
    items[Math.floor(this.#rng.f64() * items.length)] as Item

  #count(key: string): void {
    this.counts.set(key, (this.counts.get(key) ?? 0) + 1)
  }

  async #judgeChange(attempt: Attempt, before: Site): Promise<{ after: Site; isMade: boolean }> {
    const { id, change, isCommand, description } = attempt
    const fail = (problem: string): void => void this.faults.push(`${problem} in ${description}`)
    const isStrict = this.#pick([true, false, false, false])
    const strict = isStrict ? await this.#make(attempt, { isStrict }) : undefined
    const plain = strict?.outcome === 'made' ? strict : await this.#make(attempt, {})
    if (plain.outcome === 'refused') {
      const changed = describeChange(before, await this.#observe(id))
      if (changed !== undefined) fail(`a refusal changed ${changed}`)
    }
    const last = plain.outcome === 'refused' ? await this.#insist(attempt, plain.advised) : plain
    const after = await this.#observe(id)
    if (last.outcome === 'refused') fail(`accepting did not help: ${last.text}`)
    const said = last.outcome === 'made' ? last.said : { text: '' }
    const harms = this.#compare(id, [before, after], said, description)
    if (last.outcome !== 'made') return { after, isMade: false }

    const purpose = (isCommand ? change.commandPurpose : undefined) ?? change.purpose
    const refusing = harms.filter((harm) => {
      const [kind = '', name = ''] = harm.split(' ')
      return !isExcused({ kind, name }, purpose, [before, after])
    })
    const mayWait = change.preview === 'none' && after.services.values().some(hasReasonToWait)
    if (plain.outcome === 'made' && refusing.length > 0) fail(`let through ${refusing.join()}`)
    if (plain.outcome === 'refused' && refusing.length === 0 && !mayWait)
      fail(`refused in vain, with the harms [${harms.join()}]: ${plain.text}`)
    if (strict?.outcome === 'made' && harms.length > 0) fail(`--safe let through ${harms.join()}`)
    if (strict?.outcome === 'refused' && harms.length === 0 && !mayWait)
      fail(`--safe refused in vain: ${strict.text}`)
    if (harms.length > 0) this.#count(refusing.length > 0 ? 'refused harm' : 'excused harm')
    return { after, isMade: true }
  }

  #make({ route, change, isCommand }: Attempt, consent: Consent): Promise<Reply> {
    if (isCommand) return this.#operator.runCommand(change, consent)
    return this.#operator.submit(route, change, consent)
  }

  /** Repeats a refused change, and accepts either every risk or the names that refusals advise. */
  async #insist(attempt: Attempt, advised: readonly string[]): Promise<Reply> {
    if (this.#pick([true, false, false])) return await this.#make(attempt, { accepted: 'all' })
    const accepted = [...advised]
    for (let refusals = 1; ; refusals++) {
      const reply = await this.#make(attempt, { accepted })
      if (reply.outcome !== 'refused' || refusals === REFUSALS_MAX) return reply
      accepted.push(...reply.advised)
    }
  }

  async #observe(id: string): Promise<Site> {
    const services = new Map<string, ServiceResponse>()
    const settle = async (name: string): Promise<void> => {
      const text = await this.#operator.send([
        'GET /service',
        { namespaceId: id, serviceName: name },
      ])
      if (text === undefined) return
      const service = JSON.parse(text) as ServiceResponse
      const isChanging = service.instances.some(({ port, state, drain }) => {
        const isLeaving =
          state !== 'off' && drain !== null && Date.parse(drain.outAt) + 200 > Date.now()
        return isLeaving || (port === 80 && state === 'unhealthy')
      })
      if (isChanging) throw new Error(`${name} is still changing`)
      services.set(name, service)
    }
    await Promise.all(SERVICES.map((name) => eventually(() => settle(name))))
    const asked = [
      ...[id, `${id}-alias`].flatMap((ns) =>
        ['api', 'web', 'link', 'extra'].map((it) => serviceName(ns, it)),
      ),
      ...recordNames(id),
      aliasName(id),
      `${id}.example`,
      ...['sub', 'apps', '*'].map((label) => `${label}.${id}.example`),
    ]
    if (hasSubscriber(id)) await this.#subscribe(id)
    const observed = asked.map(async (name) => {
      const split = services.get(name.split('.')[0] ?? '')?.metadata['dns.split']
      return [name, await observe(this.#clients, name, split)] as const
    })
    const site = {
      services,
      names: new Map(await Promise.all(observed)),
      sitesOnCanary: await this.#findSitesOnCanary(id, services),
      transferred: await transferAddressNames(this.#server.dns, `${id}.example`),
    }
    await this.#flushFirstLookups(site)
    return site
  }

  /** The version `v2` is a canary while it has 10%. With 100%, it is the stable version. */
  async #findSitesOnCanary(id: string, services: Site['services']): Promise<Site['sitesOnCanary']> {
    const found = new Map<string, string>()
    for (const [label, { metadata, instances }] of services) {
      if (metadata['dns.split'] !== 'version=v2:10') continue
      const name = serviceName(id, label)
      for (const site of ['east', 'west'] as const) {
        const local = instances
          .filter(({ cluster, state }) => cluster === site && state === 'well')
          .map(({ ip }) => ip)
        if (await getsOnlyCanary(this.#clients[site], name, local)) found.set(name, site)
      }
    }
    return found
  }

  /** Subscribes to `quiet` as a Java 1.x client does, or renews that subscription. */
  async #subscribe(id: string): Promise<void> {
    const client = `clientIP=127.0.0.1&udpPort=${this.#pushes.address().port}`
    const path = `/nacos/v1/ns/instance/list?namespaceId=${id}&serviceName=quiet&${client}`
    const headers = { 'user-agent': 'Nacos-Java-Client:v1.4.1' }
    await (await sendRequest(this.#server.url + path, { headers })).text()
  }

  /** A busy DNS thread records its lookups only at its next tick, or when its queue is full. */
  async #flushFirstLookups(site: Site): Promise<void> {
    const existing = [...site.names].filter(([name, it]) => exists(it) && !name.startsWith('sub.'))
    const { size } = this.#asked
    for (const [name] of existing)
      this.#asked.add(plain(name) + (name.startsWith('extra.') ? findHolders(site) : ''))
    if (this.#asked.size === size) return
    const [name = ''] = existing[0] ?? []
    for (let sent = 0; sent < QUEUE_WORDS / LOOKUP_WORDS; sent += 32)
      await Promise.all(Array.from({ length: 32 }, () => this.#clients.inside.query(name, 'CNAME')))
  }

  /** Notes a fault for each wrong announcement, and returns the harms as `KIND NAME`. */
  #compare(
    id: string,
    [before, after]: readonly [Site, Site],
    said: Announcement,
    change: string,
  ): readonly string[] {
    const apex = `${id}.example`
    const [hadZone, hasZone] = [before, after].map((it) => it.names.get(apex)?.state !== 'public')
    const isNewZone = hasZone === true && hadZone === false
    const harms = new Set(isNewZone ? [`hides_domain ${apex}`] : [])
    const wildcard = `*.${apex}`
    const [hadWildcard, hasWildcard] = [before, after].map(
      ({ names }) => names.get(wildcard)?.state === 'ok',
    )
    // The upstream server's `www` stands for all names of its domain.
    if (hasWildcard && !hadWildcard && !hasZone) harms.add(`hides_answer ${wildcard}`)
    if (hasSubscriber(id) && before.services.has('quiet') && !after.services.has('quiet'))
      harms.add(`has_subscribers ${serviceName(id, 'quiet')}`)
    for (const name of ['api', 'web'])
      if (hasLiftedZeroShare(id, name, before, after))
        harms.add(`zero_share_lifted ${serviceName(id, name)}`)
    for (const [name, site] of after.sitesOnCanary)
      if (before.names.get(name)?.state === 'ok' && before.sitesOnCanary.get(name) !== site)
        harms.add(`site_on_canary ${name}`)
    // If the zone goes too, a transfer cannot show whether the static address has stayed.
    const isUnservedWithZone =
      before.transferred?.has(aliasName(id)) === true &&
      after.transferred === undefined &&
      said.risks?.some(({ kind }) => kind === 'secondaries_unserved') === true
    if (isUnservedWithZone || hasLostStaticAddress(aliasName(id), before, after))
      harms.add(`secondaries_unserved ${aliasName(id)}`)
    for (const [name, is] of after.names) {
      const was = before.names.get(name) ?? is
      // In a zone, a name with records below it is out of a wildcard's reach.
      if (
        was.state === 'wildcard' &&
        hasWildcard &&
        !exists(is) &&
        is.state !== 'wildcard' &&
        is.state !== 'delegated'
      )
        harms.add(`hides_answer ${name}`)
      if (name === `sub.${apex}` || name === `apps.${apex}`) {
        if (is.state === 'delegated' && was.state !== 'delegated')
          harms.add(`delegation_unresolved ${name}`)
        if (was.state === 'wildcard' && is.state === 'bare') harms.add(`hides_answer ${name}`)
        continue
      }
      // The guard compares an extra name that moves to another service only as a whole.
      const hasMoved = name.startsWith('extra.') && findHolders(before) !== findHolders(after)
      if (!name.includes('-alias') && !hasMoved)
        for (const part of listUnservedParts(name, was, is)) harms.add(`part_unserved ${part}`)
      for (const kind of listHarms(name, was, is)) {
        const isCovered = name.includes('-alias')
          ? kind !== 'name_in_use'
          : isNewZone && kind === 'hides_answer' && was.state === 'public'
        if (!isCovered) harms.add(`${kind} ${plain(name)}`)
      }
    }
    const fail = (problem: string, harm: string): void => {
      const states = [before, after].map(({ names }) => names.get(harm.split(' ')[1] ?? ''))
      this.faults.push(`${problem} ${harm} ${formatStates(states)} in change ${change}`)
    }
    const announced = new Map(said.risks?.map((it) => [`${it.kind} ${plain(it.name)}`, it.target]))
    for (const harm of harms) {
      const [kind = '', name = ''] = harm.split(' ')
      this.#count(kind)
      const mentions = [name, announced.get(harm) ?? after.names.get(name)?.target ?? name]
      const isShown = mentions.some((it) => plain(said.text).toLowerCase().includes(plain(it)))
      if (!isShown || !announced.has(harm)) fail('unannounced', harm)
    }
    // A file's risks include those that arise once its pending instances pass, which none does
    // here.
    const hasPending = [...after.services.values()].some(({ instances }) =>
      instances.some(({ cluster }) => cluster === 'dead'),
    )
    const isUnverifiable = (harm: string): boolean =>
      LATER_KINDS.has(harm.split(' ')[0] ?? '') && hasPending && /apply|definition/.test(change)
    for (const harm of announced.keys())
      if (!harms.has(harm) && !isUnverifiable(harm)) fail('false', harm)
    return [...harms]
  }
}

/** Returns the first name or service that differs, with both its states. */
function describeChange(before: Site, after: Site): string | undefined {
  for (const [name, now] of after.names) {
    const states = [before.names.get(name), now]
    if (!isDeepStrictEqual(states[0], now)) return `${name} ${formatStates(states)}`
  }
  for (const name of SERVICES) {
    const states = [before, after].map(({ services }) => {
      const { metadata, instances = [] } = services.get(name) ?? {}
      const rows = instances.map(({ ip, port, weight, state }) => [ip, port, weight, state].join())
      return JSON.stringify([metadata, rows.toSorted()])
    })
    if (states[0] !== states[1]) return `${name} ${states.join(' ')}`
  }
  return undefined
}

function formatStates(states: readonly (Observed | undefined)[]): string {
  return inspect(states, { depth: 4, breakLength: Infinity, compact: true })
}

/** Returns the services that have the name `extra`, joined by commas. */
function findHolders({ services }: Site): string {
  return SERVICES.filter((it) => services.get(it)?.metadata['dns.name.extra']).join()
}

function hasSubscriber(id: string): boolean {
  return Number(id.slice(1)) % 2 === 0
}

/**
 * Returns true if the split is gone, and an instance of the version that had 0% has entered the
 * answers, although no new route asks for a version.
 */
function hasLiftedZeroShare(id: string, name: string, before: Site, after: Site): boolean {
  const [former, service] = [before.services.get(name), after.services.get(name)]
  const idle = { 'version=v2:0': 'v2', 'version=v2:100': 'v1' }[former?.metadata['dns.split'] ?? '']
  if (former === undefined || service === undefined || 'dns.split' in service.metadata) return false
  const [formerStep, step] = [former, service].map((it) => it.metadata['dns.route']?.split(';')[0])
  if (step !== undefined && step !== formerStep) return false
  const [answered = [], answering = []] = [before, after].map(
    ({ names }) => names.get(serviceName(id, name))?.addresses,
  )
  return service.instances.some(
    ({ ip, port, cluster, state }) =>
      VERSIONS[ip] === idle &&
      state === 'well' &&
      former.instances.some((it) => it.ip === ip && it.port === port && it.cluster === cluster) &&
      answering.includes(ip) &&
      !answered.includes(ip),
  )
}

/** Returns true if Cairn still has an address for a name, but its secondaries no longer have. */
function hasLostStaticAddress(name: string, before: Site, after: Site): boolean {
  const isLost = before.transferred?.has(name) === true && after.transferred?.has(name) === false
  return isLost && after.names.get(name)?.state === 'ok'
}

/** Both spellings of a service are one name. */
function plain(text: string): string {
  return text.replaceAll('-alias', '')
}
