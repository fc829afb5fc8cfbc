import { expect, test } from 'vitest'
import { parseCommandLine } from '../../../src/app/cli/argv.ts'
import { COMMANDS } from '../../../src/app/cli/command-table.ts'
import { completionScript } from '../../../src/app/cli/completion.ts'
import { helpText } from '../../../src/app/cli/help.ts'
import { listSettings } from '../../../src/app/settings/list.ts'
import { renderManPage } from '../../../src/packaging/manual.ts'

const SETTINGS = listSettings({ name: 'vm1', cores: 4 })

/** Returns the parts of a parsed command line that determine what the command does. */
function parse(line: string): object {
  const { command, args, options, errors } = parseCommandLine(line.split(' '), SETTINGS)
  return { command, args, options, errors }
}

function help(line: string): string {
  return helpText(parseCommandLine(line.split(' '), SETTINGS).topics, SETTINGS)
}

test.each([
  ['access', 'auth'],
  ['hosts', 'host list'],
  ['configs ls', 'config list'],
  ['services describe web', 'service show web'],
  ['services --status down', 'service list --status down'],
  ['namespace create dev', 'namespace add dev'],
  ['config put a -', 'config set a -'],
  ['user rm ann -y', 'user delete ann --yes'],
  ['--namespace host drain --undo a :80', 'drain a :80 --undo --namespace host'],
  ['access show -o json', 'auth status -o json'],
  ['access close --yes prod', 'auth enable --yes prod'],
  ['--yes access close', '--yes auth enable'],
  ['access open prod', 'auth disable prod'],
  ['access changes --limit 20', 'auth log --limit 20'],
  ['access renew-keys', 'auth revoke-tokens'],
  ['role give ops deploy', 'role grant ops deploy'],
  ['role take ops deploy', 'role revoke ops deploy'],
  ['role forbid deploy *:*:* r', 'role disallow deploy *:*:* r'],
  ['deploy --back vm2', 'deploy --rollback vm2'],
  ['deploy --back false vm2', 'deploy --rollback false vm2'],
  ['deploy vm2 --back=true', 'deploy vm2 --rollback'],
])('%s is the same as %s', (former, current) => {
  expect(parse(former)).toEqual({ ...parse(current), errors: [] })
})

test.each([
  ['role grant give take', ['grant', 'give', 'take']],
  ['auth enable open', ['enable', 'open']],
  ['user show access', ['show', 'access']],
  ['config get a', ['get', 'a']],
  ['user remove ann', ['remove', 'ann']],
  ['why access', ['access']],
  ['deploy -- --back', ['--back']],
])('an argument that equals a former name is unchanged: %s', (line, args) => {
  expect(parse(line)).toMatchObject({ args })
})

test('help accepts a former command name, and still finds the settings of that name', () => {
  expect(help('help access')).toBe(help('help auth'))
  expect(help('help auth')).toContain('cairn help settings access')
  expect(help('help settings access')).toContain('--access.')
})

test('help, the man page and completion list only the current names', () => {
  const man = renderManPage('1.0.0').replaceAll('\\-', '-')
  for (const text of [man, completionScript('bash', COMMANDS)]) {
    expect(text).toContain('revoke-tokens')
    expect(text).toContain('--rollback')
    expect(text).not.toMatch(/renew-keys|--back\b|\bforbid\b|cairn access|:access:/)
  }
})
