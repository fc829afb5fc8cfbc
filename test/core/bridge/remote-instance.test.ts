import { expect, test } from 'vitest'
import { parseRemoteInstance } from '../../../src/core/bridge/remote-instance.ts'

test('an instance whose metadata is too large to replicate is rejected', () => {
  const raw = { ip: '10.0.0.1', port: 80, cluster: 'DEFAULT', weight: 1, enabled: true }
  const withText = (length: number) => () =>
    parseRemoteInstance({ ...raw, healthy: true, metadata: { text: 'x'.repeat(length) } })
  expect(withText(100_000)).not.toThrow()
  expect(withText(2 ** 21)).toThrow('metadata')
})
