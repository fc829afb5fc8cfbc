import { expect, test } from 'vitest'
import { canonicalHost } from '../../src/kernel/address.ts'

test.each([
  ['fd00:0:0:0:0:0:0:7', 'fd00::7'],
  ['[FD00:0000::0007]', 'fd00::7'],
  ['fd00:0:0:0:0:0:0:7%eth0', 'fd00::7'],
  ['[fd00::7%2]', 'fd00::7'],
  ['[FE80:0:0:0:0:0:0:7%Eth0]', 'fe80::7%Eth0'],
  ['::ffff:10.0.0.7', '10.0.0.7'],
  ['0:0:0:0:0:FFFF:a00:7', '10.0.0.7'],
  ['::10.0.0.7', '::a00:7'],
  ['DB.Example.', 'db.example.'],
  ['[fd00::7', '[fd00::7'],
])('the canonical spelling of %s is %s', (host, canonical) => {
  expect([canonicalHost(host), canonicalHost(canonical)]).toEqual([canonical, canonical])
})
