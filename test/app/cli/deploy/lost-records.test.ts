import { expect, test } from 'vitest'
import {
  describeDowngrades,
  describeLostAliases,
  describeLostKeys,
  describeLostRecords,
} from '../../../../src/app/cli/deploy/lost-records.ts'
import type { DeployJob } from '../../../../src/app/cli/deploy/rollout.ts'

test.each([
  ['back', '0.9.0', '0.8.0', true, 'does not serve the stored DNS records'],
  ['back', '0.9.0', '0.8.0', undefined, 'if there are any'],
  ['back', '0.9.0', '0.8.0', false, ''],
  ['back', '0.10.0', '0.9.0', true, ''],
  ['back', '0.8.0', '0.7.0', undefined, ''],
  ['update', '0.9.0', '0.8.0', true, ''],
])('%s from %s beside %s with records %s warns "%s"', async (...row) => {
  const [action, installed, before, hasRecords, warning] = row
  const machine = { hasRecords: () => Promise.resolve(hasRecords) }
  const job = { action, facts: { installed, before }, machine } as unknown as DeployJob
  expect(await describeLostRecords([job])).toMatch(warning === '' ? /^$/ : warning)
})

test.each([
  ['0.9.0', [{ name: 'a' }, { name: 'b', minVersion: '0.10.0' }], /use the zone keys b[.]/],
  ['0.9.0', [{ name: 'a' }], /^$/],
  ['0.9.0', undefined, /if there are any/],
  ['0.10.0', undefined, /^$/],
])('a rollback to %s with the keys %j warns %s', async (before, keys, warning) => {
  const machine = { listZoneKeys: () => Promise.resolve(keys) }
  const job = { action: 'back', facts: { installed: '0.10.0', before }, machine }
  expect(await describeLostKeys([job as unknown as DeployJob])).toMatch(warning)
})

test.each([
  ['0.9.0', ['shop.example.'], /ALIAS records of shop.example/],
  ['0.9.0', [], /^$/],
  ['0.9.0', undefined, /that may exist/],
  ['0.10.0', undefined, /^$/],
])('a rollback to %s with the aliases %j warns %s', async (before, names, warning) => {
  const machine = { listAliases: () => Promise.resolve(names) }
  const job = { action: 'back', facts: { installed: '0.10.0', before }, machine }
  expect(await describeLostAliases([job as unknown as DeployJob])).toMatch(warning)
})

test.each([
  ['0.11.0 aaaa', '0.10.0 bbbb', /downgrade of db1 from 0.11.0 aaaa to 0.10.0 bbbb/],
  ['0.10.0 aaaa', '0.11.0 bbbb', /^$/],
  ['0.11.0 aaaa', '0.11.0 bbbb', /^$/],
])('an update from %s to %s warns %s', (installed, version, warning) => {
  const job = { host: 'db1', action: 'update', version, facts: { installed } }
  expect(describeDowngrades([job as unknown as DeployJob])).toMatch(warning)
})
