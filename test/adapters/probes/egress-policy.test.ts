import { expect, test } from 'vitest'
import { ProbeEgressPolicy } from '../../../src/adapters/probes/egress-policy.ts'
import { SimClock } from '../../sim/clock.ts'

// These tests open no connections, so they can name any address.

const SETTINGS = { networks: ['127.0.0.0/8', '::/0'], exceptNetworks: [], perHostMax: 100 }

test.each(['127.0.0.1', '::1', '64:ff9b::127.0.0.1'])('allows %s', (address) => {
  expect(new ProbeEgressPolicy(SETTINGS, new SimClock()).denialReason(address)).toBeUndefined()
})

test.each([
  ['10.0.0.1', {}],
  ['127.0.0.1', { exceptNetworks: ['127.0.0.1'] }],
  // The same address in another notation.
  ['::ffff:127.0.0.1', { exceptNetworks: ['127.0.0.0/8'] }],
  ['::ffff:127.0.0.1%lo', { exceptNetworks: ['127.0.0.0/8'] }],
  // NAT64 translates these addresses to their embedded IPv4 address.
  ['64:ff9b::a9fe:a9fe', { exceptNetworks: ['169.254.0.0/16'] }],
  ['64:ff9b::169.254.169.254', { exceptNetworks: ['169.254.0.0/16'] }],
  ['64:ff9b:1::169.254.169.254', { exceptNetworks: ['169.254.0.0/16'] }],
  ['64:ff9b::10.0.0.1', { networks: ['127.0.0.0/8', '::/0'] }],
  ['64:ff9b::127.0.0.1', { exceptNetworks: ['64:ff9b::/96'] }],
  // The OS treats the unspecified address as the local host.
  ['0.0.0.0', { networks: ['0.0.0.0/0'], exceptNetworks: ['127.0.0.0/8'] }],
  ['0::0', { exceptNetworks: ['::1'] }],
  ['::ffff:0.0.0.0', { networks: ['0.0.0.0/0'], exceptNetworks: ['127.0.0.0/8'] }],
])('denies %s when settings forbid it', (address, settings) => {
  const policy = new ProbeEgressPolicy({ ...SETTINGS, ...settings }, new SimClock())
  expect(policy.denialReason(address)).toBe('network_not_allowed')
})
