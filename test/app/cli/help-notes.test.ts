import { expect, test } from 'vitest'
import { COMMANDS } from '../../../src/app/cli/command-table.ts'
import { helpText } from '../../../src/app/cli/help.ts'

const WITH_SUBCOMMANDS = [...COMMANDS].filter(([, { subcommands }]) => subcommands !== undefined)

test.each(WITH_SUBCOMMANDS)(
  'each note of cairn %s names its subcommands, and appears only in their help',
  (name, { notes = [], verbs = [] }) => {
    if (typeof notes === 'string') throw new Error('the notes must name their subcommands')
    for (const note of notes) {
      const concerned = note.verbs === 'all' ? verbs : note.verbs
      const showing = verbs.filter((verb) =>
        helpText([name, ...verb.split(' ')], []).includes(note.text),
      )
      expect(showing.toSorted()).toEqual(concerned.toSorted())
      expect(helpText([name], [])).toContain(note.text)
    }
  },
)

test('the help of service delete explains neither keys nor checks', () => {
  expect(helpText(['service', 'delete'], [])).toMatch(/\n\n {2}SERVICE is [^\n]*\n$/)
  expect(helpText(['service', 'set'], [])).toMatch(/ttl=5s[^]*CHECK is/)
})
