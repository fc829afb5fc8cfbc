import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { seedCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { compareUpdates } from '../../support/update-diff/compare.ts'
import { DIFFERENCES } from '../../support/update-diff/differences.ts'
import { HAS_NAMED, startBind, startCairn } from '../../support/update-diff/servers.ts'

const PAGE = new URL('../../../docs/reference/update-differences.md', import.meta.url)
const OUTCOMES = 'changed NOERROR FORMERR NOTZONE NXDOMAIN NXRRSET YXDOMAIN YXRRSET'.split(' ')

test.skipIf(!HAS_NAMED)('random updates have the same results as in BIND', async () => {
  await using stack = new AsyncDisposableStack()
  const primaries = { cairn: await startCairn(stack), bind: await startBind(stack) }
  const count = seedCount(2_000, 700)
  const { faults, agreed } = await compareUpdates(primaries, SEED, count)
  expect(faults.slice(0, 5).join('\n\n')).toBe('')
  expect(OUTCOMES.filter((outcome) => !agreed.has(outcome))).toEqual([])
  expect(agreed.get('changed')).toBeGreaterThan(count / 4)
})

test('the reference lists each intended difference from BIND', () => {
  const [, compared = ''] = readFileSync(PAGE, 'utf8').split(/^## /m)
  const [, ...rows] = compared.match(/(?<=^\| ).*?(?= \|)/gm) ?? []
  expect(rows).toEqual(DIFFERENCES.map(({ name }) => name))
})
