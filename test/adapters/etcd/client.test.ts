import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { EtcdChannel } from '../../../src/adapters/etcd/channel.ts'
import { EtcdClient, type EtcdClientOptions } from '../../../src/adapters/etcd/client.ts'
import { MEMBER_ADD, MEMBER_LIST, MEMBER_REMOVE } from '../../../src/adapters/etcd/proto/cluster.ts'
import { COMPACT, RANGE, TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { readRaftStatus } from '../../../src/adapters/etcd/raft-status.ts'
import { buildRaftView } from '../../../src/core/cluster/raft-status.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

const put = (key: string, value: string) => ({
  compare: [{ key, revision: 0 }],
  success: [{ put: key, value }],
  failure: [{ get: key }],
})

describe.skipIf(!hasEtcd)(`a client of etcd ${hasEtcd ? '' : NO_ETCD}`, () => {
  let etcd: EtcdProcess
  let access: EtcdClientOptions
  let client: EtcdClient
  beforeAll(async () => {
    etcd = await EtcdProcess.start()
    // The first URL is unreachable.
    access = { urls: ['http://127.0.0.1:9', etcd.url], tls: {}, user: '', password: '' }
    client = new EtcdClient(access)
    await eventually(() => client.call(RANGE, { from: 'a' }))
  })
  afterAll(async () => {
    client[Symbol.dispose]()
    await etcd[Symbol.asyncDispose]()
  })

  test('a transaction writes if its comparison holds, and reads otherwise', async () => {
    const text = '\uFEFF中文 🦊\0'
    const { revision, hasSucceeded } = await client.call(TXN, put('a', text))
    expect(hasSucceeded).toBe(true)
    const { results, ...rest } = await client.call(TXN, put('a', ''))
    expect(rest).toEqual({ revision, hasSucceeded: false })
    expect(results).toEqual([[{ key: 'a', value: text, revision }]])
    const all = await client.call(RANGE, { from: 'a', to: 'b' })
    expect(all).toMatchObject({ entries: results[0], hasMore: false, count: 1 })
  })

  test('abandoning a connection just as it opens is harmless', async () => {
    for (let ms = 0; ms < 4; ms += 0.2) {
      const opening = EtcdChannel.open(etcd.url, {}, ms)
      await opening.then((channel) => channel[Symbol.dispose]()).catch(() => undefined)
    }
    expect(await client.call(RANGE, { from: 'a' })).toBeDefined()
  })

  test('a client that is closed while it connects keeps no connection', async () => {
    const closed = new EtcdClient({ ...access, urls: [etcd.url] })
    const call = closed.call(RANGE, { from: 'a' })
    closed[Symbol.dispose]()
    await expect(call).rejects.toMatchObject({ code: 'unavailable' })
    expect(closed.url).toBeUndefined()
  })

  test('a compacted revision is not found', async () => {
    const { revision } = await client.call(TXN, put('b', '1'))
    await client.call(TXN, put('c', '1'))
    await client.call(COMPACT, revision + 1)
    const old = client.call(RANGE, { from: 'b', revision })
    await expect(old).rejects.toMatchObject({ code: 'not_found' })
  })

  test('lists the members and their status', async () => {
    const [own] = await client.call(MEMBER_LIST, undefined)
    expect(own).toMatchObject({ name: 'a', clientUrls: [etcd.url], isLearner: false })
    const request = { peerUrls: ['http://127.0.0.1:10'], isLearner: true }
    const members = await client.call(MEMBER_ADD, request)
    const added = members.find(({ isLearner }) => isLearner)
    expect(added).toMatchObject({ name: '', peerUrls: request.peerUrls })
    const answers = await readRaftStatus(access)
    expect(answers).toHaveLength(2)
    expect(answers.find(({ name }) => name === 'a')).toMatchObject({
      host: '127.0.0.1',
      status: { leader: own?.id },
    })
    expect(answers.find(({ isLearner }) => isLearner)).toMatchObject({ status: undefined })
    expect(await client.call(MEMBER_REMOVE, added?.id ?? '')).toEqual([own])
  })
})

test.skipIf(!hasEtcd)(
  `an etcd that has reached its quota is reported full ${NO_ETCD}`,
  async () => {
    await using etcd = await EtcdProcess.start(['--quota-backend-bytes=1000000'])
    const access = { urls: [etcd.url], tls: {}, user: '', password: '' }
    using client = new EtcdClient(access)
    const isFull = async () => buildRaftView(await readRaftStatus(access)).isFull
    expect(await isFull()).toBe(false)
    const fill = async () => {
      // etcd measures its size only every 100 ms, and accepts any number of writes meanwhile.
      for (let i = 0; i < 1_000; i++) await client.call(TXN, put(`${i}`, 'x'.repeat(200_000)))
    }
    await expect(fill()).rejects.toThrow('space exceeded')
    expect(await isFull()).toBe(true)
  },
)
