import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { NacosRegistry } from '../../../src/app/remote/nacos-registry.ts'
import type { Instance } from '../../../src/client/transport.ts'
import { ORIGIN_KEY, parseRemoteInstance } from '../../../src/core/bridge/remote-instance.ts'
import { ignore } from '../../../src/kernel/errors.ts'
import { ref } from '../../core/registry/build.ts'
import { nacosInstance, NacosService } from '../../sim/bridge/nacos-service.ts'
import { SimClock } from '../../sim/clock.ts'
import { logStep } from './log-step.ts'
import { endpointAt, requestRegistry } from './remote.ts'

/** `bridge-model.ts PORT` compares the bridge simulator's Nacos with the one on 127.0.0.1. */
const port = Number(process.argv[2])
if (!(port > 0)) throw new Error('usage: bridge-model.ts PORT')

const IP = '127.0.0.1'
const MARK = { [ORIGIN_KEY]: 'cairn' }
/** Keeps a registration alive without heartbeats. */
const LASTING = {
  'preserved.heart.beat.timeout': '600000',
  'preserved.ip.delete.timeout': '600000',
}
const STEP_MS = 3_000
const EXPIRY_MS = 70_000

const SEQUENCES = [
  ['export', 'register', 'withdraw', 'deregister'],
  ['register', 'offline', 'deregister', 'export', 'export', 'wait', 'export'],
  ['register', 'offline', 'deregister', 'register', 'wait', 'register'],
  ['export', 'offline', 'export', 'wait', 'export', 'online'],
  ['export', 'editInConsole', 'withdraw', 'wait', 'register', 'online'],
  ['persist', 'export'],
  ['export', 'persist'],
] as const

type Step = (typeof SEQUENCES)[number][number]
type Action = readonly [real: () => Promise<unknown>, modelled: () => void]

const remote = new NacosRegistry({
  url: `http://${IP}:${port}`,
  username: '',
  password: '',
  ca: '',
})
const bridge = remote.connect(ref('any').namespace, {
  opened: async () => {},
  lost: ignore,
  denied: ignore,
  listed: ignore,
})

function createActions(
  serviceName: string,
  model: NacosService,
  clock: SimClock,
): Readonly<Record<Step, Action>> {
  const exported = nacosInstance(IP, { metadata: MARK })
  const send = async (method: string, form: Readonly<Record<string, string>>): Promise<void> => {
    const query = { serviceName, ip: IP, port: '8080', ...form }
    assert.ok((await requestRegistry(endpointAt(port), method, 'ns/instance', query)).ok)
  }
  const edit = (enabled: boolean, metadata: Instance['metadata']): Action => [
    () => send('PUT', { enabled: `${enabled}`, weight: '2', metadata: JSON.stringify(metadata) }),
    () => model.edit(IP, { enabled, weight: 2, metadata }),
  ]
  return {
    register: [
      () => send('POST', { metadata: JSON.stringify(LASTING) }),
      () => model.register('app', nacosInstance(IP)),
    ],
    persist: [
      () => send('POST', { ephemeral: 'false' }),
      () => model.register('app', nacosInstance(IP, { persistent: true })),
    ],
    deregister: [() => send('DELETE', {}), () => model.deregister('app')],
    export: [
      () => bridge.announce(ref(serviceName), [parseRemoteInstance(exported)]),
      () => model.register('bridge', [exported]),
    ],
    withdraw: [() => bridge.announce(ref(serviceName), []), () => model.deregister('bridge')],
    offline: edit(false, {}),
    online: edit(true, {}),
    editInConsole: edit(true, MARK),
    wait: [() => sleep(EXPIRY_MS), () => clock.pass(EXPIRY_MS)],
  }
}

function summarize(instances: readonly Instance[]): readonly string[] {
  return instances
    .map(({ weight, metadata }) => `weight ${weight}${ORIGIN_KEY in metadata ? ' marked' : ''}`)
    .toSorted()
}

async function compare(steps: readonly Step[], index: number): Promise<void> {
  const serviceName = `model-${process.pid}-${index}`
  const clock = new SimClock()
  const model = new NacosService(clock, ignore)
  const actions = createActions(serviceName, model, clock)
  for (const [i, step] of steps.entries()) {
    const [real, modelled] = await Promise.allSettled(actions[step].map(async (run) => run()))
    await sleep(STEP_MS)
    clock.pass(STEP_MS)
    const list = await requestRegistry(endpointAt(port), 'GET', 'ns/instance/list', { serviceName })
    const { hosts } = (await list.json()) as { readonly hosts: readonly Instance[] }
    const after = steps.slice(0, i + 1).join(', ')
    assert.deepEqual(
      [after, real?.status, summarize(hosts)],
      [after, modelled?.status, summarize(model.listed)],
    )
  }
  logStep(`${steps.join(', ')}: as in the model`)
}

await Promise.all(SEQUENCES.map(compare))
process.exit(0)
