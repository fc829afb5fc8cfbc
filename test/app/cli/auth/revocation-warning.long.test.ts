import { expect, test } from 'vitest'
import { runAccessCommand } from '../../../../src/app/cli/auth/commands.ts'
import { parseAccessCommand } from '../../../../src/app/cli/auth/usage.ts'
import type { HostStats } from '../../../../src/engine/queries/host-stats.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

/** Revisions of the members that respond, the local one first. The fixture has three members. */
type Revisions = readonly (number | null)[]

function machine(revision: number | null, index: number): HostStats {
  const load = { answersPerSecond: null, clients: null, cpu: null, load: null }
  const host = { startedAt: 1, freeBytes: 1, certificateEndsAt: null, isSettled: true }
  return { name: `m${index + 1}`, ...host, ...load, owned: null, hears: null, revision }
}

/** Runs a command and returns its warnings. Each status request sees the next of `states`. */
async function warningsOf(line: string, ...states: Revisions[]): Promise<string> {
  const list = async (): Promise<readonly HostStats[]> =>
    ((states.length > 1 ? states.shift() : states[0]) ?? []).map(machine)
  await using fixture = new HttpFixture({ hostStats: { list } })
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  await fixture.request('POST /cairn/v1/users', 'username=anna&role=reader@prod')
  const { key } = await fixture.json('POST /cairn/v1/users/keys', 'username=anna')

  const [command, ...words] = line.replace('ID', String(key).split('_')[1] ?? '').split(' ')
  const flags = new Map<string, string>()
  if (words[0] === 'set') flags.set('password', 'true').set('generate', 'true')
  const args = parseAccessCommand(command as 'role' | 'user' | 'key', words, flags)
  if (typeof args === 'string') throw new Error(args)
  let warnings = ''
  const exitCode = await runAccessCommand(args, {
    url,
    zone: 'nacos.',
    local: { settings: { server: { dataDir: '/none' } } },
    write: () => {},
    writeStderr: (text) => void (warnings += text),
    waitForSignal: async () => true,
  })
  expect(exitCode).toBe(0)
  return warnings
}

test.each(['user delete anna', 'user set anna', 'key delete ID', 'role revoke anna reader@prod'])(
  'a revocation warns about a member that does not respond: %s',
  async (line) => {
    const warnings = await warningsOf(line, [5, 5])
    expect(warnings.match(/^warning.*/gm)).toEqual([
      expect.stringMatching(/member \S+3 has not confirmed this change: it is unreachable/),
    ])
  },
)

test('a member that catches up causes no warning, even while other writes go on', async () => {
  expect(await warningsOf('user delete anna', [5, 5, 4], [9, 6, 5])).toBe('')
})

test('members that stay behind or report no revision are named', async () => {
  expect(await warningsOf('user delete anna', [5, 4, null])).toMatch(
    /2 has not confirmed.*is lagging\n.*3 has not confirmed.*its version/,
  )
})
