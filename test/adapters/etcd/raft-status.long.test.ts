import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { createStore } from '../../../src/adapters/etcd/replicator.ts'
import { readRaftStatus } from '../../../src/adapters/etcd/raft-status.ts'
import { buildRaftView } from '../../../src/core/cluster/raft-status.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'

/** Starts three etcds whose peers connect through proxies, and lists each proxied connection. */
async function startProxied(stack: AsyncDisposableStack) {
  const links: { request: string; callee: Socket }[] = []
  const etcds: EtcdProcess[] = []
  for (const name of ['a', 'b', 'c']) {
    const [client, peer, real] = [await freePort(), await freePort(), await freePort()]
    const proxy = createServer((caller) => {
      const callee = connect(real, '127.0.0.1')
      caller.once('data', (request) => links.push({ request: String(request), callee }))
      caller.pipe(callee).on('data', (bytes) => caller.write(bytes))
      for (const socket of [caller, callee]) {
        socket.on('error', () => undefined)
        socket.on('close', () => [caller, callee].map((each) => each.destroy()))
      }
    })
    await once(proxy.listen(peer, '127.0.0.1'), 'listening')
    stack.defer(() => void proxy.close())
    const place = { name, client: `http://127.0.0.1:${client}`, peer: `http://127.0.0.1:${peer}` }
    etcds.push(stack.use(new EtcdProcess(place, [`--listen-peer-urls=http://127.0.0.1:${real}`])))
  }
  for (const etcd of etcds) etcd.start(etcds.map(({ place }) => place))
  for (const etcd of etcds) await etcd.waitUntilReady()
  return { etcds, links }
}

test.skipIf(!hasEtcd)(`a follower that gets only heartbeats has no leader ${NO_ETCD}`, async () => {
  await using stack = new AsyncDisposableStack()
  const { etcds, links } = await startProxied(stack)
  const access = { urls: etcds.map(({ url }) => url), tls: {}, user: '', password: '' }
  const read = async () => buildRaftView(await readRaftStatus(access)).members
  const roles = async () =>
    (await read()).map(({ role }) => role).toSorted((a, b) => a.localeCompare(b))
  const follower = (await read()).find(({ role }) => role === 'follower')
  const urls = etcds.filter(({ place }) => place.name !== follower?.name).map(({ url }) => url)
  using client = new EtcdClient({ ...access, urls })
  const write = () =>
    client.call(TXN, { compare: [], success: [{ put: 'a', value: '1' }], failure: [] })

  // Under steady writes, a follower is often an entry behind.
  const writes = Array.fromAsync({ length: 100 }, write)
  for (let i = 0; i < 5; i++) expect(await roles()).toEqual(['follower', 'follower', 'leader'])
  await writes
  // A heartbeat still commits the entries that the follower already has, which counts as progress.
  await eventually(async () => expect((await read()).map(({ lag }) => lag)).toEqual([0, 0, 0]))

  // A follower fetches the entries over one connection to each peer.
  const stuck = links.filter(({ request }) => request.includes(`/msgapp/${follower?.id} `))
  expect(stuck).not.toEqual([])
  for (const { callee } of stuck) callee.pause()
  await write()
  expect((await read()).find(({ id }) => id === follower?.id)?.role).toBe('candidate')
  for (const { callee } of stuck) callee.resume()
  await eventually(async () => expect(await roles()).toEqual(['follower', 'follower', 'leader']))
})

test.skipIf(!hasEtcd)(
  `an etcd tells the revision at which its store began ${NO_ETCD}`,
  async () => {
    await using etcd = await EtcdProcess.start()
    const access = { urls: [etcd.url], tls: {}, user: '', password: '' }
    using client = new EtcdClient(access)
    const store = await eventually(() => createStore(client))
    await client.call(TXN, { compare: [], success: [{ put: 'a', value: '1' }], failure: [] })
    expect(await readRaftStatus(access)).toMatchObject([{ storeOrigin: { store, revision: 2 } }])
  },
)
