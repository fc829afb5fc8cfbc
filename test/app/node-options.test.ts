import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const SCRIPT = join(import.meta.dirname, '../../src/packaging/memory.sh')

test.each([
  ['', true],
  ['server', true],
  ['-c cairn.toml', true],
  ['--version', false],
  ['-V', false],
  ['-h', false],
  ['server --help', false],
  ['service list', false],
])("the launcher decides whether `cairn %s` gets the server's V8 options", (line, isServer) => {
  const args = line.split(' ').filter((word) => word !== '')
  const options = execFileSync('sh', ['-euc', '. "$0"; printf %s "$memory"', SCRIPT, ...args])
  expect(options.length > 0).toBe(isServer)
})
