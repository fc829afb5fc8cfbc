import { once } from 'node:events'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ServerProcess } from '../../support/databases/process.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { expectClientsThrough, proxyProtocolFlags } from '../../support/proxied-clients.ts'
import { hasServer, recipe } from '../../support/recipe.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

const STREAM_MODULE = '/usr/lib/nginx/modules/ngx_stream_module.so'

const PROXIES = [
  {
    name: 'haproxy-tcp',
    isInstalled: hasServer('haproxy', '-v'),
    complete: (config: string) => config.replace('mode tcp', 'mode tcp\n    source 127.0.0.2'),
    argv: ['/usr/sbin/haproxy', '-d', '-f', 'proxy.conf'],
    ready: /polling/,
  },
  {
    name: 'nginx-stream',
    isInstalled: existsSync(STREAM_MODULE),
    complete: (config: string) =>
      `load_module ${STREAM_MODULE}; daemon off; master_process off; pid nginx.pid;
      error_log stderr notice; events {} ${config.replace('{', '{ proxy_bind 127.0.0.2;')}`,
    argv: ['/usr/sbin/nginx', '-e', 'stderr', '-p', '.', '-c', 'proxy.conf'],
    ready: /RLIMIT_NOFILE/,
  },
]

for (const { name, isInstalled, complete, argv, ready } of PROXIES) {
  if (!isInstalled) console.warn(`the recipe ${name} is not tested: its program is missing`)

  test.skipIf(!isInstalled || !hasOpenssl)(
    `${name} recipe: clients keep their address`,
    async () => {
      const folder = makeDirectory()
      onTestFinished(() => rmSync(folder, { recursive: true }))
      await using server = await TestServer.start({ flags: proxyProtocolFlags(folder) })
      const ports = { http: await freePort(), grpc: await freePort() }
      const config = recipe(name, '', 0)
        .replace('10.0.0.1:8848', `127.0.0.1:${server.http}`)
        .replace('10.0.0.1:9848', `127.0.0.1:${server.grpc}`)
        .replace('10.0.0.80:8848', `127.0.0.1:${ports.http}`)
        .replace('10.0.0.80:9848', `127.0.0.1:${ports.grpc}`)
      writeFileSync(join(folder, 'proxy.conf'), complete(config))
      const proxy = new ServerProcess()
      onTestFinished(() => proxy.stop('SIGKILL'))
      await proxy.start(argv, ready, { cwd: folder })
      await eventually(async () => {
        const socket = connect(ports.grpc, '127.0.0.1')
        await once(socket, 'connect')
        socket.destroy()
      })
      await expectClientsThrough(server, ports, true)
      expect(server.log.filter(({ event }) => event === 'proxy_header_rejected')).toEqual([])
    },
  )
}
