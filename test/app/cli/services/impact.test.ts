import { expect, test, vi } from 'vitest'
import { confirmImpact } from '../../../../src/app/cli/services/impact.ts'

test.each([
  [[], 0],
  [['web.nacos'], 1],
])('a site at risk and the names %j cause %i questions', async (namesAtRisk, questions) => {
  const ask = vi.fn(async () => 'y')
  const writeStderr = vi.fn()
  const context = { url: '', zone: '', write: vi.fn(), waitForSignal: vi.fn(), writeStderr, ask }
  const sitesAtRisk = [{ name: 'api.nacos', site: 'west', reason: 'site_unserved' }] as const
  await confirmImpact({ mayAsk: true, flags: new Map(), output: 'table' }, context, {
    namesAtRisk,
    sitesAtRisk,
  })
  expect(writeStderr).toHaveBeenCalledWith(expect.stringContaining('clients in west'))
  expect(ask).toHaveBeenCalledTimes(questions)
})
