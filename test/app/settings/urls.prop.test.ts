import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { checkOrigin } from '../../../src/adapters/http/messages/origin-check.ts'
import { parseHostPattern, parseServerUrl } from '../../../src/app/settings/urls.ts'

const names = fc.stringMatching(/^[a-w][a-z0-9]{0,8}\.test$/)
const ports = fc.integer({ min: 1, max: 65_535 })

function isAllowed(host: string, entry: string): boolean {
  const hosts = new Set([parseHostPattern(entry) ?? ''])
  return checkOrigin({ method: 'GET', headers: { host } }, hosts) === undefined
}

test('a server address without a scheme keeps its host, port and path', async () => {
  await fc.assert(
    fc.property(fc.oneof(names, fc.ipV4(), fc.constant('[::1]')), ports, (host, port) => {
      expect(parseServerUrl(`${host}:${port}/a`)).toBe(`http://${host}:${port}/a`)
      expect(parseServerUrl(host)).toBe(`http://${host}:8848`)
      expect(parseServerUrl(`HTTPS://${host}`)).toBe(`https://${host}`)
    }),
  )
})

test.each(['', '8848', ':8848', 'ftp://a', 'http:/a', 'http://', 'a:0', 'a b'])(
  '%j is not a server address',
  (text) => expect(parseServerUrl(text)).toBeUndefined(),
)

test('an entry of http.hosts allows the name that it spells, and no other', async () => {
  await fc.assert(
    fc.property(names, ports, (name, port) => {
      for (const entry of [name.toUpperCase(), `${name}.`, `${name}:${port}`, `https://${name}/`]) {
        expect([isAllowed(`${name}:${port}`, entry), isAllowed(`a.${name}`, entry)]).toEqual([
          true,
          false,
        ])
      }
      expect([isAllowed(`a.${name}`, `*.${name}`), isAllowed(`a${name}`, `*.${name}`)]).toEqual([
        true,
        false,
      ])
    }),
  )
  expect(isAllowed('xn--bro-hoa.test', 'büro.test')).toBe(true)
})

test.each(['a b', 'a,b', 'cairn.*', 'a..b', 'ftp://a'])(
  '%j could never match a Host header',
  (text) => {
    expect(parseHostPattern(text)).toBeUndefined()
  },
)
