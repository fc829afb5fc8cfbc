import { expect, test } from 'vitest'
import { runConfig } from '../../../../src/app/cli/config/commands.ts'
import { parseConfigCommand } from '../../../../src/app/cli/config/usage.ts'
import { ignore } from '../../../../src/kernel/errors.ts'

const RULE = 'may contain only ASCII letters, digits and _ - . :'

test.each([
  [['set', 'web/max_conns', '-'], 'shop', `a data ID ${RULE} (try web.max_conns)`],
  [['get', '/web/max conns/'], 'shop', `a data ID ${RULE} (try web.max_conns)`],
  [['gray', 'show', 'a/b'], 'shop', `a data ID ${RULE} (try a.b)`],
  [['show', 'app.yaml'], 'my shop', `a group ${RULE} (try my_shop)`],
  [['show', '配置'], 'shop', /\. :$/],
])('config %j in the group %s says which names are valid', async (words, group, message) => {
  const args = parseConfigCommand(words, new Map([['group', group]]))
  if (typeof args === 'string') throw new Error(args)
  const context = {
    url: 'http://127.0.0.1:1',
    write: ignore,
    writeStderr: ignore,
    waitForSignal: () => Promise.resolve(true as const),
  }
  await expect(runConfig(args, context)).rejects.toThrow(message)
})
