import { expect, test } from 'vitest'
import { asMember, StatusFixture, type Facts } from './fixture.ts'

const OUTDATED = new Map([['shop', new Set(['::2', '::1'])]])

test.each<[Facts, readonly string[]]>([
  [
    { engine: { credentialClients: { listOutdated: () => OUTDATED } } },
    ['credentials_outdated shop ::1, ::2'],
  ],
  [{ engine: { plainClients: { refused: ['::1'] } } }, ['tls_clients_refused ::1']],
  [{ listeners: { emptySsoRoles: () => ['Admin'] } }, ['sso_role_empty Admin']],
  [asMember({}, { tls: 'required' }), ['tls_differs off on a; required on b, c']],
  [asMember({}, { tls: 'off' }), []],
  [asMember(), []],
])('a problem of access is reported, and leaves the cluster healthy (%#)', async (facts, all) => {
  const fixture = new StatusFixture(facts)
  expect(await fixture.problems()).toEqual(all)
  expect(fixture.status.health.latest?.health.status).toBe('healthy')
})
