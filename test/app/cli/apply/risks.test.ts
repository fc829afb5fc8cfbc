import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { runApply } from '../../../../src/app/cli/apply/run.ts'
import { ChangeRisks } from '../../../../src/engine/risks/change-risks.ts'
import { Rollouts } from '../../../../src/engine/definitions/rollouts.ts'
import { CairnError } from '../../../../src/kernel/errors.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { makeDirectory } from '../../../support/server.ts'

test('apply says that it could not find the risks, and only --safe stops it', async () => {
  await using http = new HttpFixture()
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  using preview = vi.spyOn(ChangeRisks.prototype, 'ofServices')
  preview.mockRejectedValue(new CairnError('conflict', 'busy'))
  const path = join(makeDirectory(), 'web.toml')
  writeFileSync(path, '[service.web]\nttl = 5\n')
  const writeStderr = vi.fn()
  const context = { url, zone: 'nacos.', write: vi.fn(), writeStderr, waitForSignal: vi.fn() }
  const switches = { isPrune: false, isForce: false, isDryRun: false }
  const args = { paths: [path], owner: undefined, output: 'table', ...switches } as const

  const check = runApply({ ...args, isSafe: true, isDryRun: true }, context)
  await expect(check).rejects.toMatchObject({ code: 'unavailable' })
  expect(await runApply(args, context)).toBe(0)
  expect(writeStderr).toHaveBeenCalledWith(expect.stringContaining('could not find the risks'))
})

test('a rollout goes on after a round that the server could not answer', async () => {
  await using http = new HttpFixture()
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  const path = join(makeDirectory(), 'web.toml')
  const output = { write: vi.fn(), writeStderr: vi.fn(), waitForSignal: vi.fn() }
  const switches = { isPrune: true, isForce: false, isDryRun: false, isSafe: true }
  const args = { paths: [path], owner: 'web', output: 'table', ...switches } as const
  await http.text(
    'POST /nacos/v1/ns/instance',
    'serviceName=web&ip=10.0.0.1&port=80&ephemeral=false',
  )
  writeFileSync(path, '[service.web]\ncheck = { type = "http" }\n')

  using rounds = vi.spyOn(Rollouts.prototype, 'tryRound')
  rounds.mockRejectedValueOnce(new CairnError('unavailable', 'this server was paused'))
  rounds.mockRejectedValueOnce(new CairnError('permission_denied', 'the key was revoked'))
  const release = runApply({ ...args, waitSeconds: 30 }, { url, zone: 'nacos.', ...output })
  await expect(release).rejects.toMatchObject({ code: 'permission_denied' })
})

test('a preview lists each service once', async () => {
  await using http = new HttpFixture()
  const list = JSON.stringify([{ serviceName: 'web' }, { serviceName: 'DEFAULT_GROUP@@web' }])
  const reply = await http.text('POST /cairn/v1/definitions/impact', `definitions=${list}`)
  expect(reply).toContain('more than once')
})
