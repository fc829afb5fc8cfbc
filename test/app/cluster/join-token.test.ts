import { expect, test } from 'vitest'
import { createAuthority } from '../../../src/adapters/certificates/authority.ts'
import {
  createToken,
  parseToken,
  verifyToken,
  withTokens,
  type StoredToken,
} from '../../../src/app/cluster/join-token.ts'
import { CA } from '../../support/tls-fixture.ts'

const { text, stored } = createToken(CA, 'b', 2_000)
const claim = { ...parseToken(text), keyHash: 'mine' }

test('a token is stored without its secret', () => {
  expect(JSON.stringify(stored)).not.toContain(claim.secret)
})

test.each(['', 'mine'])(
  'a token is valid until it expires, for the key that used it: %j',
  (usedBy) => {
    expect(verifyToken(CA, [{ ...stored, usedBy }], claim, 1_999).name).toBe('b')
  },
)

test.each<[string, Partial<StoredToken>, Partial<typeof claim> | { name: string }, string]>([
  ['another key has used', { usedBy: 'theirs' }, {}, 'was used by another host'],
  ['has another secret', {}, { secret: 'x' }, 'is unknown'],
  ['is for another name', {}, { name: 'c' }, 'is unknown'],
  ['was renamed in etcd', { name: 'c' }, { name: 'c' }, 'is unknown'],
  ['was prolonged in etcd', { expiresAt: 9_000 }, {}, 'is unknown'],
])('a token that %s is refused', (_, change, other, message) => {
  const tokens = [{ ...stored, ...change }]
  expect(() => verifyToken(CA, tokens, { ...claim, ...other }, 0)).toThrow(message)
})

test('an expired token is refused', () => {
  expect(() => verifyToken(CA, [stored], claim, 2_000)).toThrow('has expired')
})

test('a token from the previous CA is refused, although it is in etcd', async () => {
  const next = await createAuthority(new Date())
  expect(() => verifyToken(next, [stored], claim, 0)).toThrow('is unknown')
})

test('a new token replaces that of the same name, and the number of tokens is limited', () => {
  const newer = createToken(CA, 'b', 3_000).stored
  expect(withTokens([stored], [newer], 0)).toEqual([newer])
  const many = Array.from({ length: 100 }, (_, index) => ({ ...stored, name: `m${index}` }))
  expect(() => withTokens(many, [newer], 0)).toThrow('at most 100 tokens')
  expect(withTokens(many, [newer], 2 * 86_400_000)).toEqual([newer])
})

test('the error for a truncated token does not repeat the secret', () => {
  expect(() => parseToken(text.slice(0, -1))).toThrow(/^the token is incomplete[^.]*$/)
})
