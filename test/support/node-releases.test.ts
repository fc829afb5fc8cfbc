import { expect, test } from 'vitest'
import { checkPinnedNode } from './node-releases.ts'

const X64 = {
  created: '2026-01-01T00:00:00Z',
  '24.9.0': '2026-12-01T00:00:00Z',
  '26.9.0': '2026-09-01T00:00:00Z',
  '26.10.0': '2026-09-21T00:00:00Z',
  '26.11.1': '2026-10-08T00:00:00Z',
  '26.12.0': '2026-12-10T00:00:00Z',
  '26.13.0': '2026-12-20T00:00:00Z',
}
const { '26.13.0': _, ...ARM64 } = X64
const RELEASES = [
  { version: '24.9.0', security: true },
  { version: '26.9.0', security: true },
  { version: '26.11.0', security: false },
  { version: '26.12.0', security: true },
]
const NOW = Date.parse('2026-12-24T00:00:00Z')

test('an outdated Node is reported with its age and later security releases', () => {
  expect(checkPinnedNode('26.10.0', [X64, ARM64], RELEASES, NOW)).toEqual([
    'Node 26.10.0 is 94 days old; 26.12.0 is there',
    'Node 26.10.0 is unsafe: later security releases are 26.12.0',
    'these may be security releases, too; read their notes: 26.11.1',
  ])
})

test('the newest Node available for all architectures is accepted regardless of age', () => {
  const later = NOW + 365 * 86_400_000
  expect(checkPinnedNode('26.12.0', [X64, ARM64], RELEASES, later)).toEqual([])
})
