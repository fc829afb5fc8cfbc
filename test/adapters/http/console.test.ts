import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

test('the console is served at the root, with immutable assets', async () => {
  await using fixture = new HttpFixture()
  const page = await fixture.request('GET /')
  expect(page.status).toBe(200)
  expect(page.text).toBe('<script src="assets/main-1.js"></script>')
  expect(page.headers).toMatchObject({
    'cache-control': 'no-cache',
    'content-type': 'text/html;charset=UTF-8',
    'content-security-policy': expect.stringContaining("default-src 'none'") as string,
  })
  const script = await fixture.request('GET /assets/main-1.js')
  expect(script.text).toBe('run()')
  expect(script.headers).toMatchObject({
    'cache-control': 'public, max-age=31536000, immutable',
    'content-type': 'text/javascript;charset=UTF-8',
  })
})

test('the page at the context path is marked, and the page at the root is not', async () => {
  await using fixture = new HttpFixture()
  const headers = { accept: 'text/html' }
  expect((await fixture.request('GET /nacos/', undefined, headers)).text).toBe(
    '<meta name="at-context-path" /><script src="assets/main-1.js"></script>',
  )
  expect((await fixture.request('GET /', undefined, headers)).text).not.toContain('<meta')
})

test('the console is compressed for browsers', async () => {
  await using fixture = new HttpFixture()
  const headers = { 'accept-encoding': 'gzip, br' }
  const { headers: given, rawPayload } = await fixture.server.inject({ url: '/', headers })
  expect(given).toMatchObject({ 'content-encoding': 'gzip', vary: 'accept-encoding' })
  expect(gunzipSync(rawPayload).toString()).toContain('main-1.js')
})

test('an asset of another version returns 404', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text('GET /assets/main-0.js')).toBe(
    '404 console file not found: reload the page\n',
  )
  expect(await fixture.text('GET /assets/..%2Findex.html')).toMatch(/^404 /)
})

test.each([
  ['/nacos', 'nacos/'],
  ['/nacos/index.html', './'],
  ['/nacos/next', './'],
  ['/nacos/next/', '../'],
])(
  'the bookmark %s redirects to the console, also behind a proxy prefix',
  async (path, location) => {
    await using fixture = new HttpFixture()
    const { status, headers } = await fixture.request(`GET ${path}`, undefined, {
      accept: 'text/html',
    })
    expect([status, headers['location']]).toEqual([302, location])
  },
)
