import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdClient, type EtcdClientOptions } from '../../../src/adapters/etcd/client.ts'
import { STORE_KEY } from '../../../src/adapters/etcd/keys.ts'
import { RANGE, TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { MEMBER_LIST } from '../../../src/adapters/etcd/proto/cluster.ts'
import { forceNewCluster } from '../../../src/app/cli/cluster/force-new-cluster.ts'
import { readSurvivingState } from '../../../src/app/cli/cluster/rescue.ts'
import { hasEtcd, NO_ETCD, startEtcds } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

function accessTo(...urls: readonly string[]): EtcdClientOptions {
  return { urls, tls: {}, user: '', password: '' }
}

test.skipIf(!hasEtcd)(`a surviving member continues alone with its data ${NO_ETCD}`, async () => {
  const etcds = await startEtcds(['a', 'b'])
  const dir = mkdtempSync(join(tmpdir(), 'cairn-rescue-'))
  try {
    const [a, b] = etcds
    if (a === undefined || b === undefined) throw new Error('no etcd')
    const all = accessTo(a.url, b.url)
    const data = join(a.folder, 'data')
    await eventually(() =>
      expect(readSurvivingState('a', all, data)).rejects.toThrow('the cluster has a quorum'),
    )
    {
      using client = new EtcdClient(all)
      const success = [{ put: STORE_KEY, value: 'abc' }]
      await client.call(TXN, { compare: [], success, failure: [] })
      // Member b may be the leader, and a drops entries not known to be committed when it continues
      // alone.
      using own = new EtcdClient(accessTo(a.url))
      await own.call(RANGE, { from: STORE_KEY })
    }
    await b.kill()
    const remains = await eventually(() => readSurvivingState('a', all, data))
    expect(remains).toMatchObject({ others: ['b'], lastChange: expect.any(Date) })
    expect(remains.index).toBeGreaterThan(0)
    await a.stop()
    const { name, client, peer } = a.place
    const file = join(dir, 'etcd.yaml')
    const urls = `listen-client-urls: ${client}\nadvertise-client-urls: ${client}\n`
    const peers = `listen-peer-urls: ${peer}\ninitial-advertise-peer-urls: ${peer}\n`
    const cluster = `initial-cluster: ${name}=${peer}\n`
    writeFileSync(file, `name: ${name}\ndata-dir: ${data}\n${urls}${peers}${cluster}`)
    await forceNewCluster({ file, dataDir: data }, accessTo(a.url), `${name}=${peer}`)
    a.start()
    using etcd = new EtcdClient(accessTo(a.url))
    const left = await eventually(() => etcd.call(MEMBER_LIST, undefined))
    expect(left.map((member) => member.name)).toEqual(['a'])
    // The store ID changes, so replicas that may be ahead of this member are reloaded.
    const { entries } = await etcd.call(RANGE, { from: STORE_KEY })
    expect(entries[0]?.value).toMatch(/^abc\../)
  } finally {
    rmSync(dir, { recursive: true })
    for (const etcd of etcds) await etcd[Symbol.asyncDispose]()
  }
})
