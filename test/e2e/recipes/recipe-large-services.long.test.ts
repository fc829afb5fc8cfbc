import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CADDY, HAPROXY, NGINX } from '../../support/balancers.ts'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { recipe } from '../../support/recipe.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import { HAS_UNBOUND, Unbound } from '../../support/unbound.ts'

// Runs the recipes of the load balancers with answers that exceed a UDP packet or hold a CNAME.

const backend = createServer((request, reply) => reply.end(request.socket.localAddress))
const resources = new AsyncDisposableStack()
let server: TestServer
let port = 0

describe.skipIf(!HAS_UNBOUND)('with Unbound as the upstream server', () => {
  beforeAll(async () => {
    await once(backend.listen(0, '0.0.0.0'), 'listening')
    resources.defer(() => void backend.close())
    ;({ port } = backend.address() as AddressInfo)
    const upstream = resources.use(await Unbound.start(['app.lab.example. 60 IN A 127.0.4.1']))
    const flags = [`--dns.forward=127.0.0.1:${upstream.port}`, '--health.checks=false']
    server = resources.use(await TestServer.start({ flags }))
    const api = new NacosApi(server.url)
    const hosts = Array.from({ length: 200 }, (_, i) => `127.0.3.${i + 1}`)
    await Promise.all(hosts.map((ip) => api.register('large', ip, port, '&metadata=protocol=http')))
    await api.register('named', 'app.lab.example', port, '&metadata=protocol=http')
  })
  afterAll(() => resources.disposeAsync())

  for (const { name, command, complete } of [HAPROXY, NGINX, CADDY]) {
    const [program, ...args] = command
    const isInstalled = spawnSync(program, ['-v']).error === undefined
    if (!isInstalled) console.warn(`no ${name}: its recipe is not tested`)
    test.skipIf(!isInstalled).each([
      ['large', 200],
      ['named', 1],
    ])(`${name} reaches every instance of the %s service`, async (service, count) => {
      const front = await freePort()
      const text = complete(recipe(name, '127.0.0.1', server.dns), front)
      const file = join(server.folder, `${name}.conf`)
      const wired = text.replace('orders.nacos', `${service}.nacos`).replace('8080', String(port))
      writeFileSync(file, wired)
      const options = { cwd: server.folder, env: { HOME: server.folder }, stdio: 'ignore' } as const
      const child = spawn(program, [...args, file], options)
      const exited = once(child, 'exit')
      const reached = new Set<string>()
      try {
        await eventually(async () => {
          for (let i = 0; i < count; i++) {
            const response = await sendRequest(`http://127.0.0.1:${front}/`)
            const address = await response.text()
            if (response.ok) reached.add(address)
          }
          expect(reached.size).toBe(count)
        })
      } finally {
        child.kill('SIGTERM')
        await exited
      }
    })
  }

  test('why explains that a name below onion. is not forwarded', async () => {
    await new NacosApi(server.url).register('db', 'db.corp.onion', port)
    for (const name of ['db.corp.onion.', 'db.nacos.']) {
      const { stdout } = await runCairn(['why', name, '--type=A', `--server=${server.url}`])
      expect(stdout).toContain('names below onion. are forwarded only if dns.forward_zones')
    }
  })
})
