// `risks.bench.ts [RECORDS] [COMMAND]` compares the risks of one change among 100,000 records and
// a tenth as many services with the same among 100. It also times a change beside a dead upstream
// server. COMMAND is a build's `cairn`.
import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { forEachConcurrent } from '../src/app/remote/for-each-concurrent.ts'
import { startUpstream } from '../test/e2e/risks/answers.ts'
import { TestServer } from '../test/support/server.ts'

const [count = '100000', command] = process.argv.slice(2)
const ROUNDS = 501
const PREVIEW = 'dryRun=true'
const DEFINITIONS = JSON.stringify([{ serviceName: 's0', definition: '{"route":"a=b"}' }])
const CHANGES = {
  'delete a record': `DELETE /cairn/v1/record?name=h0.kept.example&${PREVIEW}`,
  'add an alias': `POST /cairn/v1/record?name=new.kept.example&values=none.nacos&${PREVIEW}`,
  'delete a service': 'POST /cairn/v1/service/impact?serviceName=s0&remove=true',
  apply: `POST /cairn/v1/definitions/impact?definitions=${DEFINITIONS}`,
  'drain a host': 'POST /cairn/v1/host/impact?ip=127.1.0.0',
}

using upstream = await startUpstream()

async function send(server: TestServer, line: string, form = {}): Promise<string> {
  const [method = '', path = ''] = line.split(' ')
  const response = await fetch(server.url + path, { method, body: new URLSearchParams(form) })
  const text = await response.text()
  assert.ok(response.ok, text)
  return text
}

/** Every service and every other record has one alias. */
async function start(records: number, services: number): Promise<TestServer> {
  const flags = ['--dns.workers=1', '--log.level=error', `--dns.forward=${upstream.address}`]
  const server = await TestServer.start({ flags, command: command && resolve(command) })
  const numbers = Array.from({ length: services }, (_, i) => i)
  await forEachConcurrent(numbers, 32, async (i) => {
    const form = { serviceName: `s${i}`, ip: `127.1.${i >> 8}.${i & 255}`, port: '80' }
    await send(server, 'PUT /cairn/v1/instance', form)
  })
  const lines = Array.from({ length: records }, (_, i) => {
    if (i % 10 === 9) return `h${i} CNAME s${(i - 9) / 10}.nacos.\n`
    return i % 2 === 0
      ? `h${i} A 10.${i >> 16}.${(i >> 8) & 255}.${i & 255}\n`
      : `h${i} CNAME h${i - 1}\n`
  })
  const apex = '$ORIGIN kept.example.\n$TTL 60\n@ SOA ns admin 1 1h 1h 1w 5\n@ NS h0\n'
  const content = apex + lines.join('')
  // The upstream server answers for every domain, so the new zone hides one.
  for (const query of [PREVIEW, 'accept=kept.example']) {
    const ms = await time(() => send(server, `POST /cairn/v1/records/import?${query}`, { content }))
    console.log(`import of ${records} records ${query}: ${ms.toFixed(0)} ms`)
  }
  return server
}

async function time(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now()
  await work()
  return performance.now() - started
}

await using small = await start(100, 100)
await using large = await start(Number(count), Number(count) / 10)
for (const [name, line] of Object.entries(CHANGES)) {
  const times: [number[], number[]] = [[], []]
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, server] of [small, large].entries())
      times[i]?.push(await time(async () => assert.match(await send(server, line), /"kind"/)))
  }
  const [few = 0, many = 0] = times.map((all) => all.toSorted((a, b) => a - b)[ROUNDS >> 1])
  console.log(
    `${name}: ${few.toFixed(2)} ms, ${many.toFixed(2)} ms, ratio ${(many / few).toFixed(2)}`,
  )
}
upstream.isDead = true
const ms = await time(() =>
  send(small, 'POST /cairn/v1/record?name=a.dead.example&values=b.dead.example'),
)
console.log(`a change beside a dead upstream server: ${ms.toFixed(0)} ms`)
