import { expect, test } from 'vitest'
import { describeKeyHolders } from '../../../../src/app/cli/cluster/share-ca.ts'

test('the message agrees with the number of members', () => {
  expect(describeKeyHolders(['a'])).toContain('a holds the CA key. It renews')
  expect(describeKeyHolders(['a', 'b'])).toContain('a, b hold the CA key. Each renews')
})
