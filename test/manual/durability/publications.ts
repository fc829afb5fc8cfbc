import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { makeDirectory, TestServer } from '../../support/server.ts'

/**
 * `publications.ts [ROUNDS] [PUBLISHERS]`: kills a server while configs are being published, then
 * restarts it on the same data. Each publisher writes a counter into its own config.
 */
const [rounds = 10, publishers = 64] = process.argv.slice(2).map(Number)
const WRITING_MS = 4_000
const GROUP = 'group=G'
/** Keeps connections alive, as Nacos clients do. */
const agent = new Agent({ keepAlive: true, maxSockets: publishers })
/** The last number that was acknowledged, by publisher. */
const acknowledged = Array.from({ length: publishers }, () => 0)
/**
 * The last number sent by each publisher. It may have reached the disk without being acknowledged.
 */
const sent = [...acknowledged]

function call(port: number, method: string, query: string, body?: string): Promise<string> {
  const path = `/nacos/v1/cs/configs?${query}`
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const outgoing = request({ agent, method, path, port, host: '127.0.0.1' }, (response) => {
    let text = ''
    response.setEncoding('utf8').on('data', (piece: string) => (text += piece))
    response.on('end', () => resolve(text)).on('error', reject)
  })
  outgoing.setHeader('content-type', 'application/x-www-form-urlencoded')
  outgoing.on('error', reject).end(body)
  return promise
}

/** Publishes increasing numbers until the server is down. */
async function publish(port: number, i: number): Promise<void> {
  const padding = 'x'.repeat(1_000)
  for (;;) {
    const number = (sent[i] = (sent[i] ?? 0) + 1)
    const content = `content=${number}+${padding}`
    const reply = await call(port, 'POST', `dataId=c${i}&${GROUP}`, content).catch(() => undefined)
    if (reply === undefined) return
    if (reply !== 'true') throw new Error(reply)
    acknowledged[i] = number
  }
}

const total = (): number => acknowledged.reduce((sum, count) => sum + count, 0)

const folder = makeDirectory()
let server = await TestServer.start({}, folder)
let [lost, seconds] = [0, 0]
for (let round = 1; round <= rounds; round++) {
  const [began, before] = [performance.now(), total()]
  const writing = acknowledged.map((_, i) => publish(server.http, i))
  await sleep(WRITING_MS * (0.5 + Math.random()))
  const took = (performance.now() - began) / 1_000
  const rate = Math.round((total() - before) / took)
  seconds += took
  await server.stop('SIGKILL')
  await Promise.all(writing)
  server = await TestServer.start({}, folder)
  for (const [i, number] of acknowledged.entries()) {
    const held = Number.parseInt(await call(server.http, 'GET', `dataId=c${i}&${GROUP}`), 10)
    if (!(held >= number && held <= (sent[i] ?? 0))) lost++
    // The stored number may belong to a write whose response was in flight.
    acknowledged[i] = sent[i] = held
  }
  console.log(`round ${round}: ${rate} publications/s, lost ${lost}`)
}
await server[Symbol.asyncDispose]()
agent.destroy()
console.log(`${total()} publications, ${Math.round(total() / seconds)}/s, lost ${lost}`)
process.exitCode = lost === 0 ? 0 : 1
