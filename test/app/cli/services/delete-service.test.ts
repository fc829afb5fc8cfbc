import { expect, test } from 'vitest'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext, CommandJob } from '../../../../src/app/cli/command-types.ts'
import { parseBridgeName } from '../../../../src/core/registry/ids.ts'
import { ignore } from '../../../../src/kernel/errors.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { instance, ref } from '../../../core/registry/build.ts'

test('a service with an imported persistent instance is not deleted', async () => {
  await using fixture = new HttpFixture()
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const imported = instance(1, { kind: 'persistent', copiedFrom: parseBridgeName('old') })
  fixture.member.registry.commit([
    { kind: 'instance_put', ref: ref('web'), after: imported, reason: 'registered' },
  ])
  const job = COMMAND_SPECS.get('service')?.parse(['delete', 'web'], new Map(), {}) as CommandJob
  const context: Partial<CommandContext> = {
    url,
    zone: 'nacos.',
    write: ignore,
    writeStderr: ignore,
  }
  await expect(job(context as CommandContext)).rejects.toThrow('1 instance of clients or bridges')
})
