import { execFileSync } from 'node:child_process'
import { describe, expect, test, vi } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { COMPACT, RANGE } from '../../../src/adapters/etcd/proto/kv.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { accessTo, MemberStore } from '../../support/etcd-fixture.ts'

const WAIT_OPTIONS = { timeout: 30_000, interval: 100 }
const QUOTA_BYTES = 8 * 2 ** 20

function etcdctl(url: string, ...args: readonly string[]): void {
  const env = { ...process.env, ETCDCTL_API: '3' }
  execFileSync('etcdctl', [`--endpoints=${url}`, ...args], { env, stdio: 'pipe' })
}

describe.skipIf(!hasEtcd)(`an etcd without space ${hasEtcd ? '' : NO_ETCD}`, () => {
  test('rejects writes, reports each outcome correctly, and recovers after cleanup', async () => {
    await using etcd = await EtcdProcess.start([`--quota-backend-bytes=${QUOTA_BYTES}`])
    await using member = await MemberStore.open(newTempDir(), accessTo(etcd.url))
    using mirror = new StoreMirror(member.store)
    // Fill the quota with old revisions.
    const made: Record<string, string> = {}
    const refused: string[] = []
    const text = 'x'.repeat(100_000)
    for (let i = 0; refused.length < 3; i++) {
      const commits = ['a', 'b', 'c'].map(async (key) => {
        const value = `${i} ${text}`
        const outcome = await member.store.commit(writeOf({ [key]: value })).catch(codeOf)
        if (outcome === 'unavailable') refused.push(value)
        else if (typeof outcome === 'object') made[key] = value
        else throw new Error(`${key}: ${outcome}`)
      })
      await Promise.all(commits)
    }
    await vi.waitFor(() => expect(mirror.values()).toEqual(made), WAIT_OPTIONS)
    await vi.waitFor(() => expect(member.store.stats().isReachable).toBe(false), WAIT_OPTIONS)
    // The event repeats if a write succeeds between two rejections.
    expect(new Set(member.events)).toEqual(new Set(['etcd_full']))

    // As the runbook explains, deletions are also rejected until space is freed.
    const deletion = writeOf({ a: undefined })
    await expect(member.store.commit(deletion)).rejects.toThrow('database space exceeded')
    using client = new EtcdClient(accessTo(etcd.url))
    const { revision } = await client.call(RANGE, { from: 'x' })
    await client.call(COMPACT, revision)
    etcdctl(etcd.url, 'defrag')
    etcdctl(etcd.url, 'alarm', 'disarm')
    await vi.waitFor(() => member.store.commit(deletion), WAIT_OPTIONS)
    await vi.waitFor(() => expect(mirror.values()).not.toHaveProperty('a'), WAIT_OPTIONS)
  })
})

function codeOf(error: unknown): string {
  if (error instanceof CairnError) return error.code
  throw error
}
