import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdClient, type EtcdClientOptions } from '../../../src/adapters/etcd/client.ts'
import { STORE_KEY } from '../../../src/adapters/etcd/keys.ts'
import { RANGE, TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { MEMBER_ADD, MEMBER_LIST } from '../../../src/adapters/etcd/proto/cluster.ts'
import {
  requireNoQuorum,
  forceNewCluster,
  readSurvivingState,
} from '../../../src/app/cli/cluster/rescue.ts'
import { readEtcdAccess } from '../../../src/app/server/etcd-credentials.ts'
import { promoteLearner } from '../../../src/app/server/promote-etcd-learner.ts'
import { RaftStatusReader } from '../../../src/app/server/raft-status.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { freePort } from '../../support/free-port.ts'
import { EtcdProcess, hasEtcd, NO_ETCD, startEtcds } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

const PERIOD = millis(200)

function accessTo(...urls: readonly string[]): EtcdClientOptions {
  return { urls, tls: {}, user: '', password: '' }
}

function settingsOf(name: string, urls: readonly string[]): Settings {
  const flags = { 'server.name': name, 'cluster.etcd': urls.join(',') }
  const given = Object.entries(flags).map(([key, text]) => ({ key, written: `--${key}`, text }))
  const { settings, mistakes } = resolveSettings(
    { file: undefined, env: {}, flags: given },
    { name, cores: 1 },
  )
  expect(mistakes).toEqual([])
  return settings
}

test.skipIf(!hasEtcd)(
  `a new etcd learner is promoted once it has caught up ${NO_ETCD}`,
  async () => {
    await using first = await EtcdProcess.start()
    const [client, peer] = [await freePort(), await freePort()]
    const endpoint = {
      name: 'b',
      client: `http://127.0.0.1:${client}`,
      peer: `http://127.0.0.1:${peer}`,
    }
    using etcd = new EtcdClient(accessTo(first.url))
    await eventually(() => etcd.call(MEMBER_ADD, { peerUrls: [endpoint.peer], isLearner: true }))
    await using second = new EtcdProcess(endpoint, ['--initial-cluster-state=existing'])
    second.start([first.place, endpoint])
    const clock = new SystemClock()
    const settings = settingsOf('b', [first.url, second.url])
    const events: string[] = []
    using _promotion = promoteLearner({
      settings,
      raft: new RaftStatusReader(settings, clock, () => readEtcdAccess(settings.cluster)),
      clock: { every: (_period, run) => clock.every(PERIOD, run) },
      telemetry: { event: (_level, name) => void events.push(name) },
    })
    await eventually(() => expect(events).toEqual(['etcd_member_promoted']))
    const members = await etcd.call(MEMBER_LIST, undefined)
    expect(members.map(({ isLearner }) => isLearner)).toEqual([false, false])
  },
)

test.skipIf(!hasEtcd)(`a surviving member continues alone with its data ${NO_ETCD}`, async () => {
  const etcds = await startEtcds(['a', 'b'])
  const dir = mkdtempSync(join(tmpdir(), 'cairn-rescue-'))
  try {
    const [a, b] = etcds
    if (a === undefined || b === undefined) throw new Error('no etcd')
    const all = accessTo(a.url, b.url)
    const data = join(a.folder, 'data')
    await eventually(() => expect(requireNoQuorum(all)).rejects.toThrow('the cluster has a quorum'))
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
    await forceNewCluster(file, data, accessTo(a.url))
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
