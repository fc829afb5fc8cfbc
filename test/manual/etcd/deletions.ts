import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { COMPACT } from '../../../src/adapters/etcd/proto/kv.ts'
import { singleKeyRange } from '../../../src/core/store/write.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { EtcdProcess } from '../../support/etcd-process.ts'
import { accessTo, MemberStore } from '../../support/etcd-fixture.ts'

// etcd before 3.4.34 and 3.5.16 loses a deletion when it compacts at exactly that revision. Checks
// that a member that was stopped meanwhile misses none. Uses the first etcd in PATH.
// Usage: node test/manual/etcd/deletions.ts [TRIES]

const tries = Number(process.argv[2] ?? 10)
const folder = mkdtempSync(join(tmpdir(), 'cairn-deletions-'))
const etcd = await EtcdProcess.start()
const access = accessTo(etcd.url)
const client = new EtcdClient(access)
const stays = await MemberStore.open(join(folder, 'a'), access, 'a')
let missed = 0
for (let i = 0; i < tries; i++) if (!(await isDeletionSeen(`k${i}`))) missed++
console.log(`${missed} of ${tries} deletions were missed`)
await stays[Symbol.asyncDispose]()
client[Symbol.dispose]()
await etcd[Symbol.asyncDispose]()
rmSync(folder, { recursive: true, force: true })
process.exitCode = missed === 0 ? 0 : 1

/** Returns whether a member that was stopped during a deletion has applied it after catching up. */
async function isDeletionSeen(key: string): Promise<boolean> {
  await write(key, '1')
  await using before = await MemberStore.open(join(folder, 'b'), access, 'b')
  while ((await valueOf(before, key)) !== '1') await sleep(5)
  await before[Symbol.asyncDispose]()
  await client.call(COMPACT, await write(key, undefined), 10_000)
  await write('last', key)
  await using after = await MemberStore.open(join(folder, 'b'), access, 'b')
  while ((await valueOf(after, 'last')) !== key) await sleep(5)
  return (await valueOf(after, key)) === undefined
}

async function write(key: string, value: string | undefined): Promise<number> {
  const made = await stays.store.commit(writeOf({ [key]: value }))
  if (made === 'conflict') throw new Error('a conflict')
  return made.revision
}

async function valueOf({ store }: MemberStore, key: string): Promise<string | undefined> {
  return (await store.read(singleKeyRange(key))).entries[0]?.value
}
