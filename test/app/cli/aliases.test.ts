import { expect, test } from 'vitest'
import { parseCommandLine } from '../../../src/app/cli/argv.ts'
import { helpText } from '../../../src/app/cli/help.ts'
import { listSettings } from '../../../src/app/settings/list.ts'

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
  ['services', 'service list'],
  ['user remove ann', 'user delete ann'],
  ['hosts', 'host list'],
  ['configs ls', 'config list'],
  ['services describe web', 'service show web'],
  ['namespace create dev', 'namespace add dev'],
  ['config put a -', 'config set a -'],
  ['user rm ann -y', 'user delete ann --yes'],
])('%s is the same as %s', (habitual, current) => {
  expect(parse(habitual)).toEqual({ ...parse(current), errors: [] })
})

test.each([
  ['role grant ls rm', ['grant', 'ls', 'rm']],
  ['user show hosts', ['show', 'hosts']],
  ['config get a', ['get', 'a']],
  ['why services', ['services']],
])('an argument that equals another spelling is unchanged: %s', (line, args) => {
  expect(parse(line)).toMatchObject({ args })
})

test('help names the settings of a command', () => {
  expect(help('help auth')).toContain('cairn help settings access')
  expect(help('help settings access')).toContain('--access.')
})
