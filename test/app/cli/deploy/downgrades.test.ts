import { expect, test } from 'vitest'
import { describeDowngrades } from '../../../../src/app/cli/deploy/downgrades.ts'
import type { DeployJob } from '../../../../src/app/cli/deploy/rollout.ts'

test.each([
  ['0.11.0 aaaa', '0.10.0 bbbb', /downgrade of db1 from 0.11.0 aaaa to 0.10.0 bbbb/],
  ['0.10.0 aaaa', '0.11.0 bbbb', /^$/],
  ['0.11.0 aaaa', '0.11.0 bbbb', /^$/],
])('an update from %s to %s warns %s', (installed, version, warning) => {
  const job = { host: 'db1', action: 'update', version, facts: { installed } }
  expect(describeDowngrades([job as unknown as DeployJob])).toMatch(warning)
})
