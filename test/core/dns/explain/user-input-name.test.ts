import { expect, test } from 'vitest'
import { parseNameInput } from '../../../../src/core/dns/explain/user-input-name.ts'

test.each([
  ['Orders', ['Orders.nacos.']],
  [' orders.nacos ', ['orders.nacos']],
  ['orders.nacos.', ['orders.nacos.']],
  ['localhost.', ['localhost.']],
  ['orders.shop', ['orders.shop', 'orders.shop.nacos.']],
  ['orders:8080', ['orders.nacos.']],
  ['http://orders.nacos:8080/health?all=1#top', ['orders.nacos']],
  ['https://me:secret@www.example.com', ['www.example.com', 'www.example.com.nacos.']],
  ['www.example.com/a', ['www.example.com', 'www.example.com.nacos.']],
  ['shop@@Orders', ['orders.shop.nacos.']],
  [
    'providers:com.acme.Pay:1.0:',
    ['providers:com.acme.Pay:1.0:', 'providers:com.acme.Pay:1.0:.nacos.'],
  ],
  ['', ['']],
])('%s is %j', (text, names) => {
  expect(parseNameInput(text, 'nacos.')).toEqual({ names })
})

test.each([
  ['10.0.0.7', '7.0.0.10.in-addr.arpa.'],
  ['10.0.0.7:8080', '7.0.0.10.in-addr.arpa.'],
  ['http://10.0.0.7:8080/', '7.0.0.10.in-addr.arpa.'],
  ['::1', `1.${'0.'.repeat(31)}ip6.arpa.`],
  ['[::1]:80', `1.${'0.'.repeat(31)}ip6.arpa.`],
])('the address %s becomes a PTR query', (text, name) => {
  expect(parseNameInput(text, 'nacos.')).toEqual({ names: [name], type: 'PTR' })
})
