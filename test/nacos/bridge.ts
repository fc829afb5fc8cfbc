import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Nacos } from '../../src/client/index.ts'
import { DnsClient } from '../e2e/dns-client.ts'
import { eventually, makeFolder, runCairn, TestServer } from '../e2e/server.ts'
import { freeHttpPort } from '../free-port.ts'
import { Cut } from './cut.ts'
import { portOf, program } from './program.ts'
import { say } from './say.ts'
import { StartedRegistry } from './started-registry.ts'
import { bridgeTo, listedAt, LOGIN_THERE, placeAt } from './there.ts'

/**
 * `bridge.ts PORT COMMAND`: a bridge to the registry that this command starts without data, at this
 * port of 127.0.0.1.
 */
const [port, command = ''] = [Number(process.argv[2]), process.argv[3]]
if (!(port > 0) || command === '') throw new Error('usage: bridge.ts PORT COMMAND')
const SERVICES = 100
const SECOND = 1_000

/** Until it does not throw; in seconds. */
async function timeOf(attempt: () => Promise<void>): Promise<string> {
  const start = performance.now()
  await eventually(attempt)
  return `${((performance.now() - start) / SECOND).toFixed(1)} s`
}

await using registry = await StartedRegistry.start(port, command)
say('the other registry has started')
const line = await freeHttpPort()
using cut = await Cut.open(line, port)
const there = new Nacos(`127.0.0.1:${port}`, { ...LOGIN_THERE, timeout: 30 * SECOND })
const programs = await Promise.all([program('127.0.0.1'), program('127.0.0.2')])
const [stays, dies] = programs
if (stays === undefined || dies === undefined) throw new Error('no programs')
for (const [i, one] of programs.entries()) {
  await there.register('orders', { ip: `127.0.0.${i + 1}`, port: portOf(one) })
}
for (let n = 0; n < SERVICES; n++) {
  await there.register(`s${n}`, { ip: `10.0.0.${n + 1}`, port: 80, group: `G${n % 3}` })
}
say(`${SERVICES + 1} services are registered`)

const folder = makeFolder()
const file = join(folder, 'bridge.toml')
writeFileSync(file, bridgeTo(`http://127.0.0.1:${line}`, folder))
const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`, '--health.checks=true']
await using server = await TestServer.start({ flags }, folder)
using dns = new DnsClient(server.dns)

async function expectAnswer(name: string, ...wanted: readonly string[]): Promise<void> {
  const found = (await dns.addresses(`_all.${name}.nacos`)).toSorted()
  if (found.join() !== wanted.join()) throw new Error(`${name}: ${found.join()}`)
}
const BOTH = ['127.0.0.1', '127.0.0.2'] as const

async function staysFor(ms: number, ...wanted: readonly string[]): Promise<void> {
  const end = performance.now() + ms
  while (performance.now() < end) {
    await expectAnswer('orders', ...wanted)
    await sleep(50)
  }
}

const all = await timeOf(async () => {
  await expectAnswer('orders', ...BOTH)
  for (let n = 0; n < SERVICES; n++) await expectAnswer(`s${n}.G${n % 3}`, `10.0.0.${n + 1}`)
})
say(`DNS has all of them after ${all}`)
await there.register('later', { ip: '10.1.0.1', port: 80 })
say(`a new service after ${await timeOf(() => expectAnswer('later', '10.1.0.1'))}`)

const here = new Nacos(server.url)
const own = await here.register('orders', { ip: BOTH[0], port: portOf(stays) })
await staysFor(3 * SECOND, ...BOTH)
say('an instance that is registered on both sides is answered once')
await own.remove()
await eventually(() => expectAnswer('orders', BOTH[1]))
say(`it leaves here: found again after ${await timeOf(() => expectAnswer('orders', ...BOTH))}`)

const mine = await Promise.all(
  [1, 2].map((n) => here.register('mine', { ip: `10.2.0.${n}`, port: 80 })),
)
say(`ours are found there after ${await timeOf(() => expectThere('mine', 2))}`)
await mine[0]?.remove()
say(`one has left, there after ${await timeOf(() => expectThere('mine', 1))}`)
await expectThere('orders', 2)

cut.isCut = true
await staysFor(20 * SECOND, ...BOTH)
say('the line is cut: no answer has changed in 20 s')
const diesAt = portOf(dies)
dies.close()
const noticed = await timeOf(() => expectHealthy(1))
say(`a program that ends meanwhile is unhealthy after ${noticed}`)
cut.isCut = false
say(`the line is back: ${await timeOf(() => expectHealthy(2))} until what Nacos says counts`)

dies.listen(diesAt, BOTH[1])
const isBack = new AbortController()
const restarting = registry.restart().finally(() => isBack.abort())
while (!isBack.signal.aborted) await staysFor(SECOND, ...BOTH)
await restarting
say('it was killed, and has started without data')
await staysFor(30 * SECOND, ...BOTH)
say('no answer got smaller meanwhile, and in 30 s after that')
say((await runCairn(['bridge', 'status', '--server', server.url])).stdout)

say(`ours are there again after ${await timeOf(() => expectThere('mine', 1))}`)

writeFileSync(file, '')
server.signal('SIGHUP')
const gone = await timeOf(async () => {
  await expectAnswer('orders')
  await expectThere('mine', 0)
})
say(`without the section no copy is left on either side after ${gone}`)
await Promise.all([here.close(), there.close()])
for (const one of programs) one.close()

/** As the other registry lists them. */
async function expectThere(name: string, wanted: number): Promise<void> {
  const hosts = await listedAt(placeAt(port), name)
  if (hosts.length !== wanted) throw new Error(`${name}: ${JSON.stringify(hosts)}`)
}

async function expectHealthy(wanted: number): Promise<void> {
  const asked = `${server.url}/cairn/v1/service?serviceName=orders`
  const { well } = (await (await fetch(asked)).json()) as { readonly well: number }
  if (well !== wanted) throw new Error(`${well} are healthy`)
}
