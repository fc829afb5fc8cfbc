import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { CheckBenchFixture, until } from './fixture.ts'
import { startListener } from './listener.ts'

interface Load {
  readonly services: number
  readonly size: number
  /** The definition of each service, without its instances. */
  readonly policy: object
}

/** The instances of these loads accept connections and never respond. */
const LOADS: Readonly<Record<string, Load>> = {
  'no other checks': { services: 0, size: 0, policy: {} },
  '4,000 hanging HTTP checks': { services: 8, size: 500, policy: { check: { type: 'http' } } },
  '4,000 with timeout=30s': {
    services: 8,
    size: 500,
    policy: { check: { type: 'http', timeout: '30s' } },
  },
  '4,000 in 1,000 role-routed services': {
    services: 1_000,
    size: 4,
    policy: { check: { type: 'redis' }, route: 'role=primary' },
  },
}
const ROUNDS = 3
const [STABLE, FAILING] = ['127.0.0.2', '127.0.0.3']

/**
 * Measures how long a failed instance in namespace `b` stays in DNS while checks hang in namespace
 * `a`. Fails if a load doubles that time. `scale` shrinks the loads and the limits.
 */
export async function runFairness(scale: number): Promise<void> {
  let usual: number | undefined
  for (const [name, load] of Object.entries(LOADS)) {
    const { seconds, running, late } = await measure(load, scale)
    const worst = Math.max(...seconds)
    usual ??= worst
    if (worst > 2 * usual) process.exitCode = 1
    console.log(
      `${name}: left DNS after ${seconds.map((one) => one.toFixed(2)).join(', ')} s ` +
        `(${(worst / usual).toFixed(2)} times the usual); ${running} checks running, ` +
        `${late || 0} late services in namespace a`,
    )
  }
}

async function measure(load: Load, scale: number) {
  using hanging = await startListener()
  await using fixture = await CheckBenchFixture.start(
    `--health.checks-at-once=${Math.ceil(2_000 * scale)}`,
    `--health.checks-per-second=${Math.ceil(4_000 * scale)}`,
  )
  const define = (namespaceId: string, serviceName: string, definition: object) => {
    const form = { namespaceId, serviceName, definition: JSON.stringify(definition) }
    return fixture.request('PUT', '/cairn/v1/service/definition', form)
  }
  for (let s = 0; s < load.services * scale; s++) {
    const instances = Array.from({ length: load.size }, (_, i) => {
      const n = s * load.size + i
      return `127.1.${n >> 8}.${n & 255}:${hanging.port}`
    })
    await define('a', `s${s}`, { ...load.policy, instances })
  }
  let isFailing = false
  await using web = createServer(({ socket }, response) => {
    response.writeHead(isFailing && socket.localAddress === FAILING ? 500 : 200).end()
  })
  await once(web.listen(0, '0.0.0.0'), 'listening')
  const { port } = web.address() as AddressInfo
  const instances = [STABLE, FAILING].map((ip) => `${ip}:${port}`)
  await define('b', 'web', { instances, check: { type: 'http', interval: '1s' } })
  if (load.services > 0) await sleep(5_000)

  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${fixture.server.dns}`])
  const answers = (count: number) => async (): Promise<boolean> =>
    (await resolver.resolve4('web.default.b.nacos').catch(() => [])).length === count
  const seconds: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    isFailing = false
    await until(answers(2), 120)
    // A check has just passed, so this is the slowest moment to fail.
    isFailing = true
    seconds.push(await until(answers(1), 120))
  }
  const running = await fixture.metric('cairn_checks_running')
  return { seconds, running, late: await fixture.metric('cairn_check_late_services{namespace="a"') }
}
