import { expect, test } from 'vitest'
import { printRisks, tryPreview } from '../../../src/app/cli/risks.ts'
import { CairnError } from '../../../src/kernel/errors.ts'

test('a failed preview is a warning, and stops only a change with --safe', async () => {
  const error = new CairnError('unavailable', 'still loading')
  const lines: string[] = []
  const output = { write: expect.unreachable, writeStderr: (line: string) => void lines.push(line) }
  printRisks(output, await tryPreview(false, Promise.reject(error)))
  expect(lines.join()).toContain('could not find the risks: still loading')
  await expect(tryPreview(true, Promise.reject(error))).rejects.toBe(error)
})
