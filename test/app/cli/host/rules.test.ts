import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { parseCommandLine } from '../../../../src/app/cli/argv.ts'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext, CommandJob } from '../../../../src/app/cli/command-types.ts'
import { describeCommandFailure } from '../../../../src/app/cli/exit-codes.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance?serviceName=web&port=80&ip='

let http: HttpFixture
/** The URLs of two accounts. */
let anonymous = ''
let operator = ''

beforeEach(async () => {
  http = new HttpFixture()
  anonymous = await http.server.listen({ host: '127.0.0.1', port: 0 })
  operator = anonymous.replace('//', `//operator:${http.member.logins.operatorKey}@`)
  for (const ip of ['10.0.0.1', '10.0.0.2']) await http.text(`POST ${INSTANCE}${ip}`)
})
afterEach(() => http[Symbol.asyncDispose]())

interface Result {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs a command. With an `answer`, it runs as on a terminal. */
async function cairn(url: string, line: string, answer?: string): Promise<Result> {
  const { command, args, options } = parseCommandLine(line.split(' '), [])
  const job = COMMAND_SPECS.get(command)?.parse(args, options, {}) as CommandJob
  const output = { stdout: '', stderr: '' }
  const writeStderr = (text: string): void => void (output.stderr += text)
  const ask = async (question: string): Promise<string> => {
    writeStderr(question)
    return answer ?? ''
  }
  const context: Partial<CommandContext> = {
    url,
    zone: 'nacos.',
    write: (text) => void (output.stdout += text),
    writeStderr,
    ...(answer !== undefined && { ask }),
  }
  const code = await Promise.resolve(job(context as CommandContext)).catch((error: unknown) => {
    const { text, exitCode } = describeCommandFailure(error)
    writeStderr(text)
    return exitCode
  })
  return { code, ...output }
}

async function listRules(): Promise<readonly { readonly command: string }[]> {
  return JSON.parse((await cairn(operator, 'host rules -o json')).stdout)
}

const SUBJECTS = [
  { drain: 'host drain 10.0.0.1', undrain: 'host undrain 10.0.0.1' },
  { drain: 'instance drain web 10.0.0.1:80', undrain: 'instance undrain web 10.0.0.1:80' },
]

test.each(SUBJECTS)(
  "$undrain names another user's drain, and fails",
  async ({ drain, undrain }) => {
    await cairn(operator, drain)
    await cairn(anonymous, drain)
    const { code, stdout, stderr } = await cairn(anonymous, undrain)
    expect(code).toBe(1)
    expect(stdout).toContain('your drain')
    expect(stderr).toMatch(
      new RegExp(`drained by operator key, since .*: cairn ${undrain} --force\n`),
    )
    expect(await listRules()).toHaveLength(1)
    expect(await cairn(anonymous, `${undrain} --force`)).toMatchObject({ code: 0 })
    expect(await listRules()).toEqual([])
  },
)

test.each(SUBJECTS)('$undrain asks on a terminal', async ({ drain, undrain }) => {
  await cairn(operator, `${drain} --owner deploy`)
  const declined = await cairn(operator, undrain, 'n')
  expect(declined.code).toBe(1)
  expect(declined.stderr).toContain(`cairn ${undrain} --owner deploy\nEnd that drain too? [y/N]`)
  expect(await listRules()).toHaveLength(1)
  expect(await cairn(operator, undrain, 'y')).toMatchObject({ code: 0 })
  expect(await listRules()).toEqual([])
})

test.each(SUBJECTS)('$undrain --owner fails only with --wait', async ({ drain, undrain }) => {
  await cairn(operator, drain)
  await cairn(operator, `${drain} --owner deploy`)
  const { code, stdout, stderr } = await cairn(operator, `${undrain} --owner deploy -o json`)
  expect(code).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject([{ changed: true, otherDrains: [{ isOwn: true }] }])
  expect(stderr).toContain(`to end that: cairn ${undrain}\n`)

  await cairn(operator, `${drain} --owner deploy`)
  const waited = await cairn(operator, `${undrain} --owner deploy --wait --timeout 1h`)
  expect(waited.code).toBe(1)
  expect(await listRules()).toMatchObject([{ command: `cairn ${undrain}` }])
})

test.each(['web', 'web.nacos'])('an undrain of %s needs no instance', async (name) => {
  await cairn(operator, 'instance drain web 10.0.0.1:80')
  for (const ip of ['10.0.0.1', '10.0.0.2']) await http.text(`DELETE ${INSTANCE}${ip}`)
  const undrain = `instance undrain ${name} 10.0.0.1:80`
  const stdout = expect.stringContaining('web 10.0.0.1:80 is no longer drained')
  expect(await cairn(operator, undrain)).toMatchObject({ code: 0, stdout })
  expect(await cairn(operator, undrain)).toMatchObject({ code: 4 })
})

test.for(['10.0.0.0/24', 'http://web', '10.0.0.1:80', 'web1,web2'])(
  'host drain refuses %s',
  async (host) => {
    const result = await cairn(operator, `host drain ${host} --allow-empty`)
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('is not a host') })
    expect((await cairn(operator, 'host rules')).stdout).toBe('')
  },
)

test('host rules lists each rule with a command that ends it', async () => {
  await cairn(operator, 'host drain 10.0.0.9 --allow-empty --owner repair')
  await cairn(anonymous, 'instance drain web 10.0.0.1:80')
  await cairn(operator, 'instance set web 10.0.0.2:80 --weight 3 --for 1h')
  const { stdout } = await cairn(operator, 'host rules')
  expect(stdout).toMatch(/^SUBJECT +EFFECT +BY +LABEL +SINCE +ENDS\n/)
  expect(stdout).toMatch(/^host 10.0.0.9 +drained +operator key +repair /m)
  expect(stdout).toMatch(/^web 10.0.0.2:80 +weight=3 .* --reset, or at .*with the registration$/m)
  expect((await cairn(operator, 'host rules 10.0.0.1')).stdout.trim().split('\n')).toHaveLength(2)
  expect((await cairn(operator, 'host show 10.0.0.9')).stderr).toContain('with the label repair')

  await http.text(`DELETE ${INSTANCE}10.0.0.1`)
  for (const { command } of await listRules())
    expect(await cairn(operator, command.replace('cairn ', ''))).toMatchObject({ code: 0 })
  const stderr = 'no drains or overrides\n'
  expect(await cairn(operator, 'host rules')).toEqual({ code: 0, stdout: '', stderr })
})

test('instance set says that an instance stays offline after a restart', async () => {
  const { stdout } = await cairn(operator, 'instance set web 10.0.0.1:80 --enabled false')
  expect(stdout).toContain('--reset, and stays offline if its application restarts\n')
})

test.each([
  [
    'host drain 10.0.0.1 --owner repair',
    'is drained with its host by operator key with the label repair',
  ],
  ['instance drain web 10.0.0.1:80', 'is drained by'],
  ['instance set web 10.0.0.1:80 --enabled false', 'is kept offline by'],
])('apply --wait fails for a new instance after %s', async (line, cause) => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'web.toml')
  writeFileSync(
    file,
    '[service.web]\ncheck = { type = "none" }\ninstances = ["10.0.0.1:80", "10.0.0.3:80"]\n',
  )
  await http.text(`POST ${INSTANCE}10.0.0.1&ephemeral=false`)
  await cairn(operator, line)
  for (const isEphemeral of [true, false])
    await http.text(`DELETE ${INSTANCE}10.0.0.1&ephemeral=${isEphemeral}`)
  const { code, stderr } = await cairn(operator, `apply ${file} --wait`)
  expect(stderr).toMatch(new RegExp(`^10.0.0.1:80 of web.nacos ${cause}`, 'm'))
  const end = line.replace('drain', 'undrain').replace('--enabled false', '--reset')
  expect(stderr).toContain(`to end that: cairn ${end}\n`)
  expect(stderr).toContain('the files are applied, but 1 new instance gets no traffic')
  expect(code).toBe(1)
  expect(await cairn(operator, `apply ${file} --wait`)).toMatchObject({ code: 0 })
})

test('host undrain --wait names an instance that was unhealthy before the drain', async () => {
  await http.text(`POST ${INSTANCE.replace('web', 'old')}10.0.0.1&healthy=false`)
  await cairn(operator, 'host drain 10.0.0.1')
  await http.text('PUT /nacos/v1/ns/instance/beat?serviceName=web&port=80&ip=10.0.0.1')
  const { code, stderr } = await cairn(operator, 'host undrain 10.0.0.1 --wait --timeout 5s')
  expect([code, stderr]).toEqual([0, expect.stringMatching(/^warning: old .* is unhealthy; .*\n$/)])
})
