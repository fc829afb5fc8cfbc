// Measures healthy forwarded names beside a dead domain, and the queries that reloads lose.
import { encode, RECURSION_DESIRED } from 'dns-packet'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { FakeUpstream, WELL_BEHAVED } from '../../test/adapters/dns/forward/fake-upstream.ts'
import { makeDirectory, TestServer } from '../../test/support/server.ts'
import { buildServer, readMemoryMib } from '../built-server.ts'
import { describeMachine, sleep } from '../process.ts'

const SECONDS = 15
/** A stub resolver's timeout. */
const PATIENCE_MS = 5_000

using build = await buildServer(process.argv[2])
await using first = await FakeUpstream.start()
await using second = await FakeUpstream.start()
first.behaviour = second.behaviour = (query, reply) => {
  if (!/dead/i.test(query.name)) WELL_BEHAVED(query, reply)
}
const folder = makeDirectory()
const forwardTo = ({ address }: FakeUpstream): void =>
  writeFileSync(`${folder}/cairn.toml`, `[dns]\nforward = ["${address}"]\n`)
forwardTo(first)
const flags = ['--config=cairn.toml', '--dns.workers=1']
await using server = await TestServer.start({ flags, command: build.command }, folder)
let serial = 0

/** Asks once for each of many new names at a steady rate, and summarizes the answers. */
async function stream(from: string, domain: string, perSecond: number): Promise<string> {
  const sentAt: number[] = []
  const waits: number[] = []
  await using socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 22 }, (response) => {
    const hasAnswer = response.readUInt16BE(6) > 0
    if (hasAnswer) waits.push(performance.now() - (sentAt[response.readUInt16BE(0)] ?? 0))
  })
  await once(socket.bind(0, from), 'listening')
  const start = performance.now()
  for (let id = 0; id < perSecond * SECONDS; id++) {
    const dueMs = start + (id * 1_000) / perSecond - performance.now()
    if (dueMs > 0) await sleep(dueMs)
    const questions = [{ type: 'A' as const, name: `h${serial++}.${domain}` }]
    const packet = encode({ id, flags: RECURSION_DESIRED, questions })
    sentAt.push(performance.now())
    socket.send(packet, server.dns, '127.0.0.1')
  }
  const deadline = performance.now() + PATIENCE_MS
  while (waits.length < sentAt.length && performance.now() < deadline) await sleep(50)
  waits.sort((a, b) => a - b)
  const at = (share: number): string => waits[Math.floor(share * waits.length)]?.toFixed(2) ?? '-'
  return `${waits.length}/${sentAt.length}, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`
}

console.log(describeMachine())
await stream('127.0.0.1', 'example.com', 500)
for (const deadPerSecond of [0, 300, 300, 300, 300, 0]) {
  first.heard.length = 0
  const [same, other] = await Promise.all([
    stream('127.0.0.1', 'example.com', 47),
    stream('127.0.0.2', 'example.com', 53),
    stream('127.0.0.1', 'dead.example', deadPerSecond),
  ])
  const memory = readMemoryMib(server.pid, 'VmRSS').toFixed(0)
  console.log(`${deadPerSecond} dead/s: same client ${same}; other client ${other}; ${memory} MiB`)
}
let reloads = 0
const timer = setInterval(() => {
  forwardTo(reloads++ % 2 === 0 ? second : first)
  server.signal('SIGHUP')
}, 1_000)
const result = await stream('127.0.0.1', 'example.com', 1_000)
clearInterval(timer)
console.log(`1,000/s with ${reloads} reloads: ${result}; ${second.names.length} to the new server`)
