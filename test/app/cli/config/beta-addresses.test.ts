import { expect, test } from 'vitest'
import { parseGrayCommand } from '../../../../src/app/cli/config/gray-usage.ts'
import { isBetaClient } from '../../../../src/core/config/state.ts'

test.each([
  ['2001:DB8:0::1', '2001:db8::1', true],
  // The Java client reports its address in this form.
  ['2001:db8::1', '[2001:db8:0:0:0:0:0:1]', true],
  ['[2001:db8:0:0:0:0:0:1]', '2001:db8::1', true],
  ['::ffff:10.0.0.1', '10.0.0.1', true],
  ['2001:db8::1', '[2001:db8:0:0:0:0:0:1%eth0]', true],
  ['2001:db8::1', '2001:db8::2', false],
  ['10.0.0.1', '10.0.0.10', false],
])('--ips %s selects the client %s: %s', (ips, client, isSelected) => {
  const flags = new Map([['ips', ips]])
  const gray = parseGrayCommand(['start', 'a', 'file'], flags)
  const addresses = typeof gray === 'string' ? [] : (gray.selector?.addresses ?? [])
  expect(addresses).toHaveLength(1)
  expect(isBetaClient(addresses, client)).toBe(isSelected)
  // The Nacos API stores `betaIps` as sent.
  expect(isBetaClient([ips], client)).toBe(isSelected)
})
