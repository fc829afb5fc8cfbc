import { globSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { inConsoleTerms } from '../../src/console/foundation/console-terms.ts'
import { readableText } from '../../src/console/pages/records/readable-text.ts'
import { TYPE } from '../../src/core/dns/protocol.ts'
import { parseValue } from '../../src/core/dns/stored/values.ts'

test.for([
  [String.raw`"\228\189\160\229\165\189 caf\195\169"`, '"你好 café"'],
  // No UTF-8, an escaped backslash, a reversal of the direction, and a control character.
  [String.raw`"\228\189"`, undefined],
  [String.raw`"\\228\\189\\160"`, undefined],
  [String.raw`"a\226\128\174b"`, undefined],
  [String.raw`"\010"`, undefined],
])('the TXT value %s is shown in a form that saves the same bytes', ([stored = '', shown]) => {
  expect(readableText(stored)).toBe(shown ?? stored)
  expect(parseValue(TYPE.TXT, readableText(stored))).toBe(stored)
})

test('no message about records names a flag in the console', () => {
  const lines = globSync(`${import.meta.dirname}/../../src/core/dns/stored/*.ts`)
    .flatMap((path) => readFileSync(path, 'utf8').split('\n'))
    .filter((line) => !/^\s*(?:\/\/|\/?\*)/.test(line))
  const advice = /--[a-z]{3}|cairn record/
  expect(lines.filter((line) => advice.test(line)).length).toBeGreaterThan(5)
  // The console words this warning itself, from its code.
  const left = lines.map(inConsoleTerms).filter((line) => advice.test(line))
  expect(left.map((line) => line.trim())).toEqual([
    "'cairn record set with --short=false removes it'",
  ])
})
