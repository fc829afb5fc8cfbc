import { expect, test } from 'vitest'
import { chooseServerAddress } from '../../src/console/components/server-address.ts'

test.each([
  ['http://nacos:18848/', 'nacos:18848'],
  ['http://[::1]:8848/', '[::1]:8848'],
  ['https://cairn.example/', '172.18.0.2:8848'],
])('the console at %s offers %s to applications', (page, address) => {
  expect(chooseServerAddress('172.18.0.2:8848', new URL(page))).toBe(address)
})
