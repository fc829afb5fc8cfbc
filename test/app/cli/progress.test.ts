import { expect, test } from 'vitest'
import { createProgressBar } from '../../../src/app/cli/progress.ts'

test.each([
  ['a terminal', true, 'first\r\u001B[Ka long li\r\u001B[K'],
  ['a pipe', false, ''],
])('the text of a wait on %s', (_, isTTY, expected) => {
  let written = ''
  const stream = { isTTY, columns: 10, write: (text: string) => (written += text) }
  {
    using progress = createProgressBar(stream as unknown as NodeJS.WriteStream, 'applying')
    progress.show('first')
    progress.show('a long line that would wrap')
  }
  expect(written).toBe(expected)
})
