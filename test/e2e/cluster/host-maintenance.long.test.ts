import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { HANG_MS, runCairn, type CairnRunResult, type TestServer } from '../../support/server.ts'
import { sendRequest } from '../../support/send-request.ts'
import { Cluster } from '../../support/test-cluster.ts'

const STAYING = '127.0.0.11'
const DRAINED = '127.0.0.12'

/** An application that registers itself, and passes its check only while it `isReady`. */
class Application {
  isReady = true
  requests = 0
  port = 0
  readonly #ip: string
  #client: Nacos | undefined
  readonly #server = createServer((request, response) => {
    if (request.url !== '/ready') this.requests++
    response.writeHead(this.isReady ? 200 : 503).end()
  })

  constructor(ip: string) {
    this.#ip = ip
    onTestFinished(async () => {
      await this.stop()
      this.#server.close().closeAllConnections()
    })
  }

  async start(member: TestServer, port = this.port): Promise<void> {
    if (!this.#server.listening) await once(this.#server.listen(port, this.#ip), 'listening')
    this.port = (this.#server.address() as AddressInfo).port
    this.#client = connect(member)
    await this.#client.register('web', { ip: this.#ip, port: this.port })
  }

  async stop(): Promise<void> {
    await this.#client?.close()
  }
}

function connect(member: TestServer): Nacos {
  return new Nacos(member.url, { timeout: HANG_MS })
}

function cairn(member: TestServer, line: string): Promise<CairnRunResult> {
  return runCairn([...line.split(' '), '--server', member.url])
}

/** Calls `web` through each member's DNS and through a subscriber, and counts the failures. */
function startCallers(members: readonly TestServer[], port: number): { failures: string[] } {
  const state = { failures: [] as string[], isOver: false }
  const clients = members.map(connect)
  const pickers = [
    ...clients.map((client) => async () => (await client.pick('web')).ip),
    ...members.map(({ dns }) => {
      const resolver = new Resolver()
      resolver.setServers([`127.0.0.1:${dns}`])
      return async () => (await resolver.resolve4('_all.web.nacos')).toSorted().at(-1)
    }),
  ]
  const loops = pickers.map(async (pick) => {
    for (; !state.isOver; await sleep(20)) {
      const result = await pick()
        .then(async (ip) => (await sendRequest(`http://${ip}:${port}/`)).status)
        .catch(String)
      if (result !== 200) state.failures.push(String(result))
    }
  })
  onTestFinished(async () => {
    state.isOver = true
    await Promise.all(loops)
    await Promise.all(clients.map((client) => client.close()))
  })
  return state
}

test.skipIf(!hasEtcd)(
  `a drained host gets no request until it is back and ready ${NO_ETCD}`,
  async () => {
    const cluster = await Cluster.start(['a', 'b', 'c'], { flags: ['--health.checks=true'] })
    onTestFinished(() => cluster[Symbol.asyncDispose]())
    const [a, b, c] = cluster.servers as [TestServer, TestServer, TestServer]
    for (const member of cluster.servers) await cairn(member, 'health --wait 60')
    const [staying, drained] = [new Application(STAYING), new Application(DRAINED)]
    await staying.start(a)
    await drained.start(a, staying.port)
    // With this interval, only the check at the instance's return can notice anything in time.
    expect(await cairn(a, 'service set web check=http:/ready,interval=10m,fall=10')).toMatchObject({
      code: 0,
    })
    const callers = startCallers(cluster.servers, staying.port)
    await expect.poll(() => drained.requests).toBeGreaterThan(10)

    const drain = async (): Promise<void> => {
      expect(await cairn(b, `host drain ${DRAINED} --wait`)).toMatchObject({ code: 0 })
      drained.requests = 0
    }
    const expectIdle = async (): Promise<void> => {
      await sleep(1_500)
      expect(drained.requests).toBe(0)
    }
    await drain()
    for (const member of [a, c, a]) {
      await drained.stop()
      await drained.start(member)
      await expectIdle()
    }

    // The application is still starting when its host returns.
    drained.isReady = false
    expect(await cairn(c, `host undrain ${DRAINED}`)).toMatchObject({ code: 0 })
    await expectIdle()
    drained.isReady = true
    await expect.poll(() => drained.requests).toBeGreaterThan(10)

    // The application has deregistered, and registers again only while the command waits.
    await drain()
    await drained.stop()
    const failed = await cairn(b, `host undrain ${DRAINED} --wait --timeout 2s`)
    expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining('web: it is not') })
    const undrain = cairn(b, `host undrain ${DRAINED} --wait`)
    await sleep(1_500)
    drained.isReady = false
    await drained.start(c)
    await expectIdle()
    drained.isReady = true
    expect(await undrain).toMatchObject({ code: 0 })
    await expect.poll(() => drained.requests).toBeGreaterThan(10)
    expect(callers.failures).toEqual([])
  },
)

test.skipIf(!hasEtcd)(`without a quorum, no command changes a rule ${NO_ETCD}`, async () => {
  await using cluster = await Cluster.start(['a', 'b', 'c'])
  const [a] = cluster.servers as [TestServer]
  await cairn(a, 'health --wait 60')
  for (const ip of [STAYING, DRAINED]) await new NacosApi(a.url).register('web', ip, 80, EPHEMERAL)
  const instance = `web ${DRAINED}:80`
  for (const line of [`host drain ${DRAINED}`, `instance drain ${instance}`])
    expect(await cairn(a, line)).toMatchObject({ code: 0 })
  await cluster.etcd[Symbol.asyncDispose]()
  const lines = [
    `host drain ${DRAINED} --owner repair`,
    `host undrain ${DRAINED}`,
    `host undrain ${DRAINED} --wait`,
    `instance drain ${instance} --owner repair`,
    `instance undrain ${instance}`,
    `instance set ${instance} --weight 2`,
  ]
  const results = await Promise.all(lines.map((line) => cairn(a, line)))
  const refusal = { code: 75, stdout: '', stderr: expect.stringContaining('cannot accept changes') }
  expect(results).toEqual(lines.map(() => refusal))
  expect(JSON.parse((await cairn(a, 'host rules -o json')).stdout)).toHaveLength(2)
})
