import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { LOGIN, Operator, ROLE, startSecured } from './operator.ts'
import { APPLICATIONS } from './applications/list.ts'
import {
  ClientProcess,
  fetchPackages,
  matchesFilter,
  NAMESPACE,
  printRow,
  TLS_FLAGS,
} from './client.ts'
import { CLIENTS, type ClientProgram } from './clients/list.ts'

const CHANGES = 100
/** Pause between reads. The Java and Go clients fetch a config at most five times a second. */
const PAUSE_MS = 250
/** Pause between service changes. Changes in quicker succession are merged into one push. */
const MERGED_MS = 600

const ODD: Readonly<Record<string, string>> = {
  '1 MiB': '0123456789abcdef'.repeat(2 ** 16),
  Chinese: '中文: ü',
  emoji: '👩‍👩‍👧 🦊',
  'control characters': 'a\u0001\u0002b\tc',
  CRLF: 'a=1\r\nb=2\r\n',
  'whitespace and escapes': '  100% a+b&c=d "\\"\n',
}

function md5(text: string): string {
  return createHash('md5').update(text).digest('hex')
}

/** Round-trips unusual contents through a client and returns the failures. */
async function tryContents(client: ClientProcess, operator: Operator): Promise<string[]> {
  const failed: string[] = []
  const file = join(client.folder, 'content')
  const config = { tenant: NAMESPACE, group: 'G', dataId: 'odd' }
  const read = (): Promise<Response> => operator.do('GET', '/nacos/v1/cs/configs', config)
  for (const [name, content] of Object.entries(ODD)) {
    writeFileSync(file, content)
    const published = await client.request('publish', 'odd', file)
    const answer = await read()
    const sum = answer.headers.get('content-md5')
    const isThere = (await answer.text()) === content && sum === md5(content)
    writeFileSync(file, '')
    const got = await client.request('get', 'odd', file)
    const isSame = readFileSync(file, 'utf8') === content
    if (!isThere || !isSame) failed.push(`${name} (publish ${published}, get ${got})`)
    // Without a pause, the Go client would return the previous content from its cache.
    await sleep(PAUSE_MS)
  }
  const removed = await client.request('remove', 'odd')
  // Some clients do not support removal.
  if (removed === 'cannot') return failed
  const gone = await client.request('get', 'odd', file)
  if ((await read()).status !== 404) failed.push(`remove ${removed}, get ${gone}`)
  return failed
}

/** Waits until a client is polling. Some pause between polls, which would delay a notification. */
async function untilWaiting(operator: Operator, content: string): Promise<void> {
  const config = { tenant: NAMESPACE, group: 'G', dataId: 'live' }
  await eventually(async () => {
    const clients = await operator.do('GET', '/nacos/v1/cs/configs/listener', config)
    if (!(await clients.text()).includes(md5(content))) throw new Error('no client is listening')
  }, 60_000)
}

async function publish(operator: Operator, content: string): Promise<void> {
  const form = { tenant: NAMESPACE, group: 'G', dataId: 'live', content }
  await operator.do('POST', '/nacos/v1/cs/configs', form)
}

/** Publishes and returns the milliseconds from the response until the client is notified. */
async function change(client: ClientProcess, operator: Operator, content: string): Promise<number> {
  await publish(operator, content)
  const published = performance.now()
  const at = await client.waitForEvent(`live ${md5(content)}`)
  return Math.max(at - published, 0)
}

/** Formats the median and the 99th percentile, in milliseconds. */
function spread(times: readonly number[]): string {
  const sorted = times.toSorted((a, b) => a - b)
  const [half, most] = [0.5, 0.99].map((part) => {
    return sorted[Math.floor(part * times.length)]?.toFixed(0)
  })
  return `${half} ms, p99 ${most} ms`
}

/** Measures the delay from a registration until DNS has it, and the client's push latency. */
async function tryNaming(client: ClientProcess, server: TestServer): Promise<string> {
  using dns = new DnsClient(server.dns)
  await client.request('subscribe', 'shop')
  await client.request('register', 'shop', '10.0.0.1', '80')
  const registered = performance.now()
  const found = await eventually(async () => {
    const addresses = await dns.addresses('shop.g.dev.nacos')
    if (addresses.length !== 1) throw new Error('DNS has no instance')
    return performance.now()
  })
  // Wait for the initial push first.
  await client.waitForEvent('shop 1')
  const times: number[] = []
  const service = { namespaceId: NAMESPACE, groupName: 'G', serviceName: 'shop' }
  const other = { ...service, ip: '10.0.0.2', port: '80' }
  for (let i = 0; i < CHANGES; i++) {
    const [method, count] = i % 2 === 0 ? ['POST', 2] : ['DELETE', 1]
    await sleep(MERGED_MS)
    client.events.delete(`shop ${count}`)
    await new Operator(server).do(method, '/nacos/v1/ns/instance', other)
    const changed = performance.now()
    const notifiedAt = await client.waitForEvent(`shop ${count}`)
    times.push(Math.max(notifiedAt - changed, 0))
  }
  return `${(found - registered).toFixed(0)} ms; ${spread(times)}`
}

async function tryClient(program: ClientProgram): Promise<readonly string[]> {
  const first = await startSecured({ flags: TLS_FLAGS }, ROLE)
  const operator = new Operator(first)
  const login = [LOGIN.username, LOGIN.password]
  using client = new ClientProcess(program, `127.0.0.1:${first.http}`, login)
  await client.answer()
  const failed = await tryContents(client, operator)
  await publish(operator, 'change 0')
  await client.request('listen', 'live')
  // Not all clients report the initial content as a change. Over gRPC, some report it without
  // informing the server.
  const notified = client.waitForEvent(`live ${md5('change 0')}`)
  await Promise.any([notified, untilWaiting(operator, 'change 0')])
  const times: number[] = []
  for (let i = 1; i <= CHANGES; i++) {
    if (program.isConnected !== true) await untilWaiting(operator, `change ${i - 1}`)
    await sleep(PAUSE_MS)
    times.push(await change(client, operator, `change ${i}`))
  }
  const naming = program.hasNaming === true ? await tryNaming(client, first) : '–'
  const port = first.http
  await first.stop('SIGKILL')
  const flags = [`--http.port=${port}`, ...TLS_FLAGS]
  await using again = await TestServer.start({ flags }, first.folder)
  const back = await change(client, new Operator(again), 'after the server was killed')
  const contents = failed.length === 0 ? 'all exact' : `mismatches: ${failed.join('; ')}`
  return [program.name, contents, spread(times), `${(back / 1_000).toFixed(1)} s`, naming]
}

printRow([
  'client',
  'publish, get, remove',
  'change notification',
  'and after the server was killed',
  'registration to DNS; instance push',
])
printRow(['---', '---', '---', '---', '---'])
for (const program of CLIENTS.filter(matchesFilter)) {
  fetchPackages(program)
  printRow(await tryClient(program).catch((error: unknown) => [program.name, String(error)]))
}
printRow(['application', 'result'])
printRow(['---', '---'])
for (const application of APPLICATIONS.filter(matchesFilter)) {
  fetchPackages(application)
  const results = await application.run().catch((error: unknown) => [String(error)])
  printRow([application.name, results.join('; ')])
}
process.exit(0)
