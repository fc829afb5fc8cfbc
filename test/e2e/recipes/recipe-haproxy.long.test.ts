import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { NacosApi } from '../../support/nacos-api.ts'
import { hasServer, recipe } from '../../support/recipe.ts'
import { eventually, TestServer } from '../../support/server.ts'

const HAS_HAPROXY = hasServer('haproxy', '-v')
if (!HAS_HAPROXY) console.warn('no HAProxy: its recipe is not tested')

const SOCKET = 'haproxy.sock'
const OWN = `global
    stats socket unix@${SOCKET}
defaults
    mode http
    timeout connect 1s
    timeout client 1s
    timeout server 1s
`

/** Returns the rows of `show servers state`, keyed by column heading. */
async function serversOf(folder: string): Promise<readonly Readonly<Record<string, string>>[]> {
  const socket = connect(join(folder, SOCKET))
  socket.end('show servers state orders\n')
  const [, heading = '', ...rows] = (await text(socket)).trim().split('\n')
  const names = heading.replace('# ', '').split(' ')
  return rows.map((row) => Object.fromEntries(row.split(' ').map((value, i) => [names[i], value])))
}

test.skipIf(!HAS_HAPROXY)('HAProxy recipe: weights 1:2:5 are applied', async () => {
  await using server = await TestServer.start()
  const api = new NacosApi(server.url)
  const metadata = encodeURIComponent('{"protocol":"http"}')
  for (const [i, weight] of [1, 2, 5].entries()) {
    const more = `&weight=${weight}&metadata=${metadata}&ephemeral=false`
    await api.register('orders', `10.20.0.${i + 1}`, 8080, more)
  }
  const file = join(server.folder, 'haproxy.cfg')
  writeFileSync(file, OWN + recipe('haproxy', '127.0.0.1', server.dns))
  const child = spawn('/usr/sbin/haproxy', ['-db', '-f', file], { cwd: server.folder })
  const stderr = text(child.stderr)
  const gone = once(child, 'exit')
  try {
    const seen = await eventually(async () => {
      const all = await serversOf(server.folder)
      const resolved = all.filter((row) => row['srv_addr']?.startsWith('10.20.0.') === true)
      expect(resolved).toHaveLength(3)
      return new Map(resolved.map((row) => [row['srv_addr'], Number(row['srv_uweight'])]))
    })
    const weights = [1, 2, 3].map((i) => seen.get(`10.20.0.${i}`) ?? 0)
    const sum = weights.reduce((a, b) => a + b, 0)
    for (const [i, share] of [0.125, 0.25, 0.625].entries()) {
      expect(Math.abs((weights[i] ?? 0) / sum - share), weights.join(':')).toBeLessThan(0.01)
    }
  } finally {
    child.kill('SIGKILL')
    await gone
    await stderr
  }
})
