import { expect, test, vi } from 'vitest'
import { BackupSummary } from '../../../../src/app/cli/backup/summary.ts'
import { describeRestoredDrains } from '../../../../src/app/cli/backup/restored-drains.ts'
import { keysUnder } from '../../../../src/core/store/write.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { instance, ref } from '../../../core/registry/build.ts'
import { build } from '../../../engine/build.ts'
import { toWrite } from '../../../engine/grants.ts'

test('a restore names the hosts and instances whose drains return or end', async () => {
  const { member, store, clock } = await build()
  using _ = vi.spyOn(Date, 'now').mockReturnValue(clock.wall())
  const admin = internalGrant({ action: 'drain_hosts' })
  const save = async (): Promise<BackupSummary['drains']> => {
    const summary = new BackupSummary()
    for (const prefix of ['decision/', 'host-drain/', 'instance/']) {
      for (const entry of (await store.read(keysUnder(prefix))).entries) summary.add(entry)
    }
    return summary.drains
  }
  const fixed = instance(1, { kind: 'persistent' })
  await member.naming.register(toWrite(ref('web')), fixed)
  for (const host of ['ended', 'same']) {
    await member.hostDrains.begin(admin, { host, keeps: true, allowsEmpty: true })
  }
  const backup = await save()
  await member.hostDrains.end(admin, 'ended', { isForced: false })
  await member.instanceDrains.begin(
    toWrite(ref('web')),
    { ip: fixed.ip, port: fixed.port },
    { coversNacos: true },
  )
  await member.hostDrains.begin(admin, { host: fixed.ip, keeps: false, allowsEmpty: false })
  expect(describeRestoredDrains(backup, await save())).toEqual([
    expect.stringContaining('cairn host rules ended'),
    expect.stringContaining(`removed the stored drain of ${fixed.ip}`),
    expect.stringContaining(`removed the stored drain of web ${fixed.ip}:${fixed.port}`),
  ])
})
