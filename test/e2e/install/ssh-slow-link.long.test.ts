import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { connectSsh2 } from '../../../src/adapters/ssh/connect.ts'
import { KeyFiles } from '../../../src/adapters/ssh/key-files.ts'
import { hasSshd, Sshd } from '../../adapters/ssh/sshd.ts'

const BYTES_PER_MS = 100
const promptSecret = () => Promise.resolve(undefined)

/** Relays to sshd at 100 kB/s. While `isDead` is set, nothing passes, but nothing is closed. */
async function startLink(sshd: Sshd) {
  const state = { isDead: false }
  const server = createServer((near) => {
    const far = connect(sshd.port, '127.0.0.1').on('error', () => near.destroy())
    far.on('data', (data) => state.isDead || near.write(data))
    const relay = async () => {
      for await (const data of near) {
        if (!state.isDead) far.write(data)
        await sleep(data.length / BYTES_PER_MS)
      }
    }
    void relay()
      .catch(() => undefined)
      .finally(() => far.destroy())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return Object.assign(state, {
    port: (server.address() as AddressInfo).port,
    [Symbol.dispose]: () => server.close(),
  })
}

function logIn(sshd: Sshd, link: { port: number }, isBehindJumpHost: boolean) {
  sshd.setKnownHosts(sshd.lineOf('ed25519', '127.0.0.1'))
  const jump = ['ProxyJump hop', 'Host hop', 'HostName 127.0.0.1', `Port ${sshd.port}`]
  const configFile = sshd.configFile([
    'Host there',
    `Port ${link.port}`,
    ...(isBehindJumpHost ? jump : []),
  ])
  return connectSsh2('there', { promptSecret, keys: new KeyFiles(promptSecret), configFile })
}

const real = test.skipIf(!hasSshd()).concurrent.each([
  ['directly', false],
  ['behind a jump host', true],
])

real('an upload over a slow link completes, %s', { timeout: 120_000 }, async (_title, isBehind) => {
  await using sshd = await Sshd.start()
  using link = await startLink(sshd)
  using remote = await logIn(sshd, link, isBehind)
  // The upload takes longer than a silent connection may last.
  const { stdout } = await remote.run('wc -c', { input: Buffer.alloc(3_000_000, 'x') })
  expect(stdout.trim()).toBe('3000000')
})

real('a dead link ends with an error, %s', { timeout: 120_000 }, async (_title, isBehind) => {
  await using sshd = await Sshd.start()
  using link = await startLink(sshd)
  using remote = await logIn(sshd, link, isBehind)
  const result = await remote.run('echo ready; cat', {
    input: Buffer.alloc(3_000_000, 'x'),
    onLine: () => (link.isDead = true),
  })
  expect(result.code).toBe(255)
  expect(result.stderr).toMatch(/connection was lost.*--openssh/)
})
