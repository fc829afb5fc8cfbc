import { afterEach, expect, test } from 'vitest'
import { setLanguage } from '../../src/console/i18n.ts'
import { problemTexts } from '../../src/console/pages/cluster/problem-texts.ts'

const PROBLEM = {
  code: 'webhook_failing',
  severity: 'warning',
  area: 'server',
  members: ['a'],
  subjects: ['team'],
  message: 'Webhook team is failing: status 500',
  detail: 'status 500',
  effect: 'Nobody is notified.',
  advice: 'Test it',
  command: 'cairn webhook test team',
} as const

afterEach(() => setLanguage('en'))

test('a message that ends in an error gets one full stop before the next sentence', () => {
  expect(problemTexts().describe(PROBLEM)[0]).toBe(`${PROBLEM.message}.`)
  expect(problemTexts().describe({ ...PROBLEM, message: 'It fails.' })[0]).toBe('It fails.')
  setLanguage('zh')
  expect(problemTexts().describe(PROBLEM)[0]).toMatch(/status 500。$/)
})
