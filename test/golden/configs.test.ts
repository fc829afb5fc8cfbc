import { readFileSync } from 'node:fs'
import { afterAll, describe, expect, test } from 'vitest'
import { HttpFixture } from '../adapters/http/fixture.ts'
import { ReverseProxies } from '../../src/adapters/proxy/reverse-proxies.ts'

const FILES = ['configs.golden.txt', 'configs-v2-v3.golden.txt']
/** Matches a request or response header in a golden line. */
const HEADER = / ([\w-]+):([^ ]*)/g
const TIME = /(Time|lastModified)":(?:\d+|"[^"]*")/g

/** Sends a request and formats the response with the headers that the expected line has. */
async function exchange(fixture: HttpFixture, line: string, expected: string): Promise<string> {
  const [, method, path, form = '', ...headers] = line.split(' ')
  const { status, ...answer } = await fixture.request(
    `${method} ${path}`,
    form === '-' ? undefined : form,
    Object.fromEntries(headers.map((header) => header.split(/:(.*)/, 2))),
  )
  const names = expected.slice(0, expected.indexOf('"')).matchAll(HEADER)
  const pairs = [...names].map(([, name = '']) => ` ${name}:${String(answer.headers[name])}`)
  const body = answer.text.replaceAll(/"id":"\d+"/g, '"id":"N"').replaceAll(TIME, '$1":N')
  return `< ${status}${pairs.join('')} ${JSON.stringify(body)}`
}

describe.each(FILES)('%s', (file) => {
  // The second client is behind a local proxy.
  const fixture = new HttpFixture({ proxies: new ReverseProxies(['127.0.0.0/8'], '') })
  afterAll(() => fixture[Symbol.asyncDispose]())
  const text = readFileSync(new URL(file, import.meta.url), 'utf8')
  const [, ...scenarios] = text.split('\n# ')

  test.each(scenarios.map((scene) => scene.trimEnd().split('\n')))('%s', async (_title, ...lines) => {
    const [request = '', expected = ''] = lines.filter((line) => !line.startsWith('!'))
    expect(await exchange(fixture, request, expected)).toBe(expected)
  })
})
