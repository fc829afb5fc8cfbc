// Each sequence writes to an instance and to its twin, but drains only the instance. Every reader
// must then show the twin's values, except where the model of the drains says otherwise.
import { expect, test } from 'vitest'
import { instance, ref } from '../../../core/registry/build.ts'
import { toWrite } from '../../../engine/grants.ts'
import { MemoryEphemeralStore } from '../../../engine/memory-ephemeral-store.ts'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { SimRandom } from '../../../sim/random.ts'
import { seedCount } from '../../../support/long.ts'
import { HttpFixture } from '../fixture.ts'
import { DrainModel } from './drain-model.ts'
import {
  connectionId,
  parseHost,
  parsePort,
  parseWeight,
} from '../../../../src/core/registry/ids.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { findService } from '../../../../src/core/registry/state.ts'
import { asObjects } from '../../../../src/kernel/json.ts'
import { selectExports } from '../../../../src/core/bridge/exported-instances.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'

/** Sequences run side by side on one server, because a restart is slow. */
const SEQUENCES = 100
const SEEDS = Array.from({ length: seedCount(100, 3) }, (_, seed) => seed)
const STEPS = 16
/** Enough for a push, and so little that no lease ends. */
const STEP_MS = 600
/** An override ends as a step begins, so that the push of that step includes its end. */
const OVERRIDE_MS = 3 * STEP_MS + 1
const API = '/nacos/v3/admin/ns/instance'
const CLIENT = { id: 'c', ip: '127.0.0.1', port: 1, agent: '', app: '' }
const CONNECTION = connectionId('c')
const KINDS = ['heartbeats', 'connection', 'persistent'] as const

interface Target {
  readonly name: string
  readonly ip: string
  readonly kind: (typeof KINDS)[number]
}

interface Sequence extends Target {
  readonly twin: Target
  readonly model: DrainModel
  readonly log: string[]
  pushed?: readonly Instance[] | undefined
}

function queryOf({ name, ip, kind }: Target): string {
  return `serviceName=${name}&ip=${ip}&port=80&ephemeral=${kind !== 'persistent'}`
}

function instancesOf({ member }: HttpFixture, { name }: Target): readonly Instance[] {
  return findService(member.registry.snapshot, ref(name))?.instances.list ?? []
}

async function send(
  http: HttpFixture,
  ...request: Parameters<HttpFixture['request']>
): Promise<void> {
  const { status, text } = await http.request(...request)
  if (status !== 200) throw new Error(`${request[0]}: ${status} ${text}`)
}

/** Returns a description and a write, which is not a drain. */
function chooseWrite(
  http: HttpFixture,
  random: SimRandom,
  sequence: Sequence,
): readonly [string, (target: Target) => unknown] {
  const enabled = random.coin(0.7)
  const weight = parseWeight(random.pick([1, 2]))
  const pairs = { 'dns.drain': String(random.coin(0.15)), v: random.pick(['1', '2']) }
  const fields = [`enabled=${enabled}`, `weight=${weight}`, `metadata=${JSON.stringify(pairs)}`]
  const field = random.pick(fields)
  const { naming, connections } = http.member
  const request =
    (line: string, more = '', headers = {}) =>
    (target: Target) =>
      send(http, `${line}?${queryOf(target)}&${more}`, undefined, headers)
  const connect = ({ name, ip }: Target): unknown => {
    const values = { ip: parseHost(ip), port: parsePort('80'), enabled, weight }
    const spec = instance(1, { ...values, metadata: new Map(Object.entries(pairs)) })
    return connections.register(toWrite(ref(name)), CONNECTION, [spec])
  }
  const disconnect = async (target: Target): Promise<void> => {
    await connect(target)
    await connections.register(toWrite(ref(target.name)), CONNECTION, [])
  }
  const apply = (values: object) => (target: Target) => {
    const definition = { instances: [{ address: `${target.ip}:80`, ...values }] }
    return request(
      'PUT /cairn/v1/service/definition',
      `definition=${JSON.stringify(definition)}`,
    )(target)
  }
  const follow = (target: Target): unknown => {
    const keys = instancesOf(http, target).map(({ key }) => key)
    return naming.patchMany(toWrite(ref(target.name)), keys, () => ({ enabled, isCopied: true }))
  }
  const isConnected = sequence.kind === 'connection'
  const register = isConnected ? connect : request(`POST ${API}`, fields.join('&'))
  const writes = {
    register,
    deregister: isConnected ? disconnect : request(`DELETE ${API}`),
    put: request('PUT /nacos/v1/ns/instance', field),
    toggle: request(`PUT ${API}/partial`, `enabled=${enabled}`),
    override: request('POST /cairn/v1/instance/override', field),
    reset: request('DELETE /cairn/v1/instance/override'),
    ...(sequence.kind === 'persistent'
      ? {
          library: request(`POST ${API}`, fields.join('&'), { 'client-version': '2' }),
          apply: apply({ enabled }),
          applyWeight: apply({ weight }),
          follow,
        }
      : {
          timed: request('POST /cairn/v1/instance/override', `${field}&for=${OVERRIDE_MS}ms`),
          address: request('POST /cairn/v1/instance/override', `${field}&scope=address`),
        }),
  }
  const [name, write] = random.pick(
    Object.entries(instancesOf(http, sequence).length > 0 ? writes : { register }),
  )
  return [`${name} (${field} of ${fields.join(' ')})`, write]
}

async function step(http: HttpFixture, random: SimRandom, sequence: Sequence): Promise<void> {
  const { model, log, twin, ip } = sequence
  const exists = instancesOf(http, sequence).length > 0
  if (random.coin(exists ? 0.55 : 0.8)) {
    const [text, write] = chooseWrite(http, random, sequence)
    log.push(text)
    if (!exists) model.create()
    for (const target of [sequence, twin]) await write(target)
    return
  }
  const begins = random.coin(0.5)
  const flag = random.coin(0.5)
  const label = random.pick(['', 'a', 'b'])
  const isHost = !exists || random.coin(0.5)
  const path = isHost
    ? `hosts/drain?ip=${ip}&keep=${flag}&allowEmpty=true`
    : `instance/drain?${queryOf(sequence)}&owner=${label}&nacos=${flag}`
  const line = `${begins ? 'POST' : 'DELETE'} /cairn/v1/${path}`
  log.push(line)
  await send(http, line)
  if (isHost) return begins ? model.drainHost(flag) : model.undrainHost()
  if (begins) return model.drain(label, flag)
  model.undrain(label)
  // A manual undrain also removes `dns.drain`.
  if (label === '') await send(http, `DELETE /cairn/v1/instance/drain?${queryOf(twin)}`)
}

async function checkReaders(http: HttpFixture, sequence: Sequence, isFull: boolean): Promise<void> {
  const { name, ip, twin, model, log, kind } = sequence
  const local = instancesOf(http, sequence)
  const [own] = instancesOf(http, twin)
  const story = `${kind}\n${log.join('\n')}\n`
  if (own === undefined) return expect(local, story).toEqual([])
  const inNacos = own.enabled && !model.isOutOfNacos
  const inDns = own.enabled && !model.isOutOfDns && own.metadata.get('dns.drain') !== 'true'
  const isExported = selectExports({ local, remote: [], exported: new Set() }).length > 0
  const [pushed] = sequence.pushed ?? []
  expect([pushed?.enabled, pushed?.weight, isExported], story).toEqual([inNacos, own.weight, inDns])
  if (!isFull) return
  const exportOf = async (target: Target): Promise<string> =>
    kind === 'persistent'
      ? (await http.text(`GET /cairn/v1/service/definition?serviceName=${target.name}`))
          .replace(target.ip, '')
          .replaceAll(target.name, '')
      : ''
  const why = await http.json(`GET /cairn/v1/dns/explain?name=${name}.nacos&type=A`)
  const [row] = asObjects((await http.json(`GET /cairn/v1/host?ip=${ip}`))['instances'])
  const targets = await http.text(`GET /nacos/prometheus/namespaceId/public/service/${name}`)
  expect(
    {
      dns: JSON.stringify(why['answer']).includes(ip),
      why: asObjects(why['instances'])[0]?.['in'],
      list: (await http.hosts(`serviceName=${name}`)) !== '',
      labels: JSON.parse(targets)[0].labels,
      export: await exportOf(sequence),
      page: [row?.['state'], row?.['hasHostDrainKey'] === true, row?.['isDrained'] === true],
    },
    story,
  ).toEqual({
    dns: inDns,
    why: inDns,
    list: inNacos,
    labels: {
      __meta_clusterName: 'DEFAULT',
      v: own.metadata.get('v'),
      dns_drain: own.metadata.get('dns.drain'),
    },
    export: await exportOf(twin),
    page: [
      inDns ? 'well' : inNacos ? 'draining' : 'off',
      model.isHostDrained,
      own.enabled && !inNacos,
    ],
  })
}

test.for(SEEDS)('every reader follows the independent reasons (seed %i)', async (seed) => {
  const random = new SimRandom(seed)
  const sequences = Array.from({ length: SEQUENCES }, (_, n): Sequence => {
    const kind = random.pick(KINDS)
    const twin = { name: `twin${n}`, ip: `10.0.1.${n}`, kind }
    return { name: `app${n}`, ip: `10.0.0.${n}`, kind, twin, model: new DrainModel(), log: [] }
  })
  const store = new MemoryStore()
  const copy = new MemoryEphemeralStore()
  const restartAt = random.pick([4, 6, 8, 10, 12])
  for (const [from, to] of [
    [0, restartAt],
    [restartAt, STEPS],
  ] as const) {
    await using http = new HttpFixture({}, store, copy)
    // A server loads its store at once, so the first one stops before the time where clocks begin.
    if (from === 0) http.clock.stepWall(-60_000)
    await new Promise((resolve) => setImmediate(resolve))
    await send(http, 'PUT /nacos/v1/ns/operator/switches?entry=healthCheckEnabled&value=false')
    http.member.connections.open(CONNECTION, CLIENT)
    for (const sequence of sequences) {
      sequence.log.push('start')
      sequence.pushed = instancesOf(http, sequence)
      http.member.subscriptions.resubscribe(
        internalGrant({ action: 'read', service: ref(sequence.name) }),
        {
          client: CLIENT,
          push({ instances }, end) {
            sequence.pushed = instances.list
            end('taken')
          },
        },
      )
    }
    for (let at = from; at < to; at++) {
      for (const sequence of sequences) await step(http, random, sequence)
      for (const target of sequences.flatMap((one) => [one, one.twin])) {
        for (const { key } of target.kind === 'heartbeats' ? instancesOf(http, target) : [])
          http.member.naming.lightBeat(toWrite(ref(target.name)), key)
      }
      http.clock.pass(STEP_MS)
      // The readers over HTTP are slow, so most seeds ask them only before the server stops.
      const isFull = seed === 0 || at === to - 1
      for (const sequence of sequences) await checkReaders(http, sequence, isFull)
    }
  }
})
