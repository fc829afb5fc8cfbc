import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { digArguments, registerCommand } from '../../../src/console/components/shell-words.ts'

/** Returns the words into which a shell splits a command. */
function wordsOf(command: string): readonly string[] {
  const script = String.raw`printf '%s\n' ${command}`
  return execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n')
}

test.each(['Outer$Inner', 'a$(true)b', 'a`true`', "it's", 'a;true', '*', String.raw`a\032b`, '~'])(
  'the name %s stays one word of a copied command',
  (name) => {
    const register = registerCommand(name, 'DEFAULT_GROUP', 'public')
    expect(wordsOf(register)).toEqual(['cairn', 'register', name, '10.0.0.7:8080'])
    expect(wordsOf(digArguments(name, 'A'))).toEqual([name, 'A'])
  },
)

test('the example registers in the group and namespace of the service', () => {
  expect(registerCommand('providers:com.example.Orders:1.0.0:', 'shop', 'prod')).toBe(
    'cairn register providers:com.example.Orders:1.0.0: 10.0.0.7:8080 --group shop --namespace prod',
  )
})

test.each(['-v', '+short', '@nacos'])('dig reads %s as a name', (name) => {
  expect(wordsOf(digArguments(name))).toEqual(['-q', name])
})
