/**
 * The Node client registers and removes instances concurrently, through a proxy that delays and
 * breaks its connections. The server must end with what the application asked for last.
 */

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { Nacos, type Registration } from '../../../src/client/index.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { SEED } from '../../support/seed.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

const GRPC_OFFSET = 1_000
const PORTS = [1, 2, 3, 4]
const APPLICATIONS = 8
const ROUNDS = 12

/** Relays a server's ports, and delays each chunk. `cut` breaks all connections. */
async function startProxy(rng: SeededRng, target: URL, hasGrpc: boolean) {
  const port = await freeHttpPort()
  const sockets = new Set<Socket>()
  const relay = async (from: Socket, to: Socket) => {
    sockets.add(from)
    try {
      for await (const chunk of from) {
        await sleep(rng.f64() * 20)
        to.write(chunk)
      }
    } catch {
      // The connection was cut.
    }
    sockets.delete(from)
    to.destroy()
  }
  const servers = (hasGrpc ? [0, GRPC_OFFSET] : [0]).map((offset) =>
    createServer((near) => {
      const far = connect(Number(target.port) + offset, target.hostname)
      for (const socket of [near, far]) socket.on('error', () => undefined)
      void Promise.all([relay(near, far), relay(far, near)])
    }).listen(port + offset, '127.0.0.1'),
  )
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const cut = () => {
    for (const socket of sockets) socket.destroy()
  }
  const close = () => {
    cut()
    for (const server of servers) server.close()
  }
  return { address: `127.0.0.1:${port}`, cut, [Symbol.dispose]: close }
}

async function listPorts(server: URL, service: string): Promise<number[]> {
  const url = `${server.origin}/nacos/v1/ns/instance/list?serviceName=${service}`
  const { hosts } = JSON.parse(await (await sendRequest(url)).text())
  return hosts.map(({ port }: { port: number }) => port).toSorted((a: number, b: number) => a - b)
}

/** Runs one application. Those with an even number never lose a connection. */
async function runApplication(server: URL, hasGrpc: boolean, number: number): Promise<void> {
  const rng = new SeededRng(SEED * 1_000 + number)
  const isFlaky = number % 2 === 1
  const service = `churn-${SEED}-${number}-${hasGrpc}`
  using proxy = await startProxy(new SeededRng(number), server, hasGrpc)
  await using nacos = new Nacos(proxy.address, { timeout: 15_000 })
  const wanted = new Map<number, Registration>()
  const toggle = async (port: number, delayMs: number) => {
    await sleep(delayMs)
    const registration = wanted.get(port)
    wanted.delete(port)
    // A failed registration counts as not made, and a failed removal must still take effect.
    if (registration !== undefined) await registration.remove()
    else wanted.set(port, await nacos.register(service, { ip: '127.0.5.1', port }))
  }
  const expectWanted = async () =>
    expect(await listPorts(server, service), service).toEqual(
      [...wanted.keys()].toSorted((a: number, b: number) => a - b),
    )

  for (let round = 0; round < ROUNDS; round++) {
    // Every third round removes all instances, which ends the client's task for the service.
    const ports = round % 3 === 2 ? [...wanted.keys()] : PORTS.filter(() => rng.f64() < 0.7)
    const calls = ports.map((port) => toggle(port, rng.f64() * 15))
    if (isFlaky && rng.f64() < 0.4) calls.push(sleep(rng.f64() * 60).then(proxy.cut))
    const results = await Promise.allSettled(calls)
    if (isFlaky) continue
    expect(results.filter(({ status }) => status === 'rejected')).toEqual([])
    await eventually(expectWanted)
  }
  // End with some instances, so that an empty list cannot pass.
  await eventually(async () => wanted.has(1) || toggle(1, 0))
  // An instance of a lost HTTP connection stays until its heartbeats are missed, for 30 s.
  await vi.waitFor(expectWanted, { timeout: 90_000, interval: 500 })
}

test.concurrent.for([
  ['gRPC', true],
  ['HTTP', false],
] as const)(
  'over %s, the last request for each instance wins',
  { timeout: 240_000 },
  async ([, hasGrpc], { skip }) => {
    const realNacos = process.env['TESTS_NACOS']
    // The client uses HTTP only with Nacos 1.x and with Cairn without gRPC.
    if (realNacos !== undefined && !hasGrpc) skip()
    const flags = hasGrpc ? [] : ['--grpc.port=off']
    await using cairn = realNacos === undefined ? await TestServer.start({ flags }) : undefined
    const server = new URL(cairn?.url ?? `http://${realNacos}`)
    await Promise.all(
      Array.from({ length: APPLICATIONS }, (_, number) => runApplication(server, hasGrpc, number)),
    )
  },
)
