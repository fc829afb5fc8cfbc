import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parseMembers, saveLocalMembers } from '../../../src/app/cluster/member-list.ts'
import { clientUrl, memberPaths } from '../../../src/app/cluster/member-paths.ts'
import { RaftStatusReader } from '../../../src/app/server/raft-status.ts'
import { millis } from '../../../src/kernel/brand.ts'

test('while no etcd responds, the status lists the witness and tells which etcd runs', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-raft-'))
  await using etcd = createServer((socket) => socket.destroy())
  await once(etcd.listen(0, '127.0.0.1'), 'listening')
  const { port } = etcd.address() as AddressInfo
  const members = parseMembers([{ text: 'a=127.0.0.1' }, { text: 'w=127.0.0.2', isWitness: true }])
  saveLocalMembers(folder.path, members)
  const cluster = {
    ...memberPaths(folder.path),
    members: members.slice(0, 1),
    etcd: members.map(clientUrl),
  }
  const settings = { server: { name: 'a', dataDir: folder.path }, cluster }
  const access = { urls: members.map(({ host }) => `http://${host}:${port}`) }
  const reader = new RaftStatusReader(
    settings as never,
    { now: () => millis(0) },
    () => access as never,
  )
  expect((await reader.read()).members).toMatchObject([
    { name: 'a', isListening: true },
    { name: 'w', isListening: false },
  ])
})
