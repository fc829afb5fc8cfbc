import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { hasServer, recipe } from '../../support/recipe.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

const HAS_NGINX = hasServer('nginx', '-v')
if (!HAS_NGINX) console.warn('no nginx: its recipe is not tested')

const HOSTS = ['127.0.0.11', '127.0.0.12', '127.0.0.13']

/** Returns an nginx config that keeps all files in the working directory. */
function configOf(block: string): string {
  const kinds = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  const paths = kinds.map((kind) => `${kind}_temp_path ${kind};`).join('\n')
  return `daemon off; pid nginx.pid; error_log stderr; events {}
http { access_log off; ${paths}
${block} }`
}

test.skipIf(!HAS_NGINX)(
  'nginx recipe: all instances get requests, including a new one, with the Host of the client',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    const hostHeaders = new Set<string | undefined>()
    const backend = createServer((request, reply) => {
      hostHeaders.add(request.headers.host)
      reply.end(request.socket.localAddress)
    })
    await once(backend.listen(0, '0.0.0.0'), 'listening')
    const { port } = backend.address() as AddressInfo
    const front = await freePort()
    const block = recipe('nginx', '127.0.0.1', server.dns)
    const wired = block.replace(':8080;', `:${port};`).replace('listen 8080', `listen ${front}`)
    const file = join(server.folder, 'nginx.conf')
    writeFileSync(file, configOf(wired))
    const register = (ip: string): Promise<void> =>
      api.register('orders', ip, port, '&ephemeral=false')
    for (const ip of HOSTS.slice(0, 2)) await register(ip)
    const args = ['-e', 'stderr', '-p', server.folder, '-c', file]
    const child = spawn('/usr/sbin/nginx', args, { cwd: server.folder })
    const stderr = text(child.stderr)
    const gone = once(child, 'exit')
    const reached = async (): Promise<readonly string[]> => {
      const requests = Array.from({ length: 30 }, () => sendRequest(`http://127.0.0.1:${front}/`))
      const seen = await Promise.all((await Promise.all(requests)).map((reply) => reply.text()))
      return [...new Set(seen)].toSorted()
    }
    try {
      await eventually(async () => expect(await reached()).toEqual(HOSTS.slice(0, 2)))
      await register(HOSTS[2] ?? '')
      await eventually(async () => expect(await reached()).toEqual(HOSTS))
      // Tomcat would reject the underscore in the name that nginx resolves.
      expect([...hostHeaders]).toEqual(['127.0.0.1'])
    } finally {
      child.kill('SIGTERM')
      await gone
      await stderr
      backend.close()
    }
  },
)
