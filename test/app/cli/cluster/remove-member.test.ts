import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { removeMember } from '../../../../src/app/cli/cluster/remove-member.ts'
import { describeHost, type ClusterHost } from '../../../../src/app/cli/cluster/cluster-host.ts'
import { becomeMember } from '../../../../src/app/cli/cluster/join.ts'
import { parseMembers } from '../../../../src/app/cluster/member-list.ts'
import { MemberStore } from '../../../../src/app/cluster/member-store.ts'
import { listDirectory, readSettingsFiles } from '../../../../src/app/settings/files.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import { CairnError } from '../../../../src/kernel/errors.ts'
import { newTempDir } from '../../../contracts/temp-dir.ts'
import { setupOf } from './member-setup.ts'

const MEMBERS = parseMembers([{ text: 'a=127.0.0.11' }, { text: 'b=127.0.0.12' }])

function readHost(file: string): ClusterHost {
  const reader = { readFile: (path: string) => readFileSync(path, 'utf8'), listDirectory }
  const sources = { ...readSettingsFiles(reader, file), env: {}, flags: [] }
  const { settings, rows } = resolveSettings(sources, { name: 'a', cores: 1 })
  return describeHost({ settings, rows, file }, () => undefined)
}

/** Returns the host of a, in a cluster whose member list and lock are kept in memory. */
async function newMember(): Promise<ClusterHost> {
  const dir = newTempDir()
  const file = join(dir, 'cairn.toml')
  writeFileSync(file, `[server]\ndata_dir = "${dir}/data"\n`)
  becomeMember(await setupOf('a', MEMBERS), readHost(file).home)
  let members = MEMBERS
  let isLocked = false
  const stored = { value: '', revision: 0 }
  vi.spyOn(MemberStore.prototype, 'read').mockImplementation(async () => {
    return { members, tokens: [], etcdMembers: [], stored }
  })
  vi.spyOn(MemberStore.prototype, 'remove').mockImplementation(async (name) => {
    members = members.filter((member) => member.name !== name)
  })
  vi.spyOn(MemberStore.prototype, 'lock').mockImplementation(async () => {
    if (isLocked) throw new CairnError('unavailable', 'locked')
    isLocked = true
    return { [Symbol.asyncDispose]: async () => void (isLocked = false) }
  })
  onTestFinished(() => void vi.restoreAllMocks())
  return readHost(file)
}

test('of two simultaneous removals, the one that would leave no server fails', async () => {
  const host = await newMember()
  const results = await Promise.allSettled([removeMember('b', host), removeMember('a', host)])
  expect(results).toMatchObject([
    { status: 'fulfilled' },
    { reason: { message: 'a is the last server of the cluster' } },
  ])
})
