import { expect, test } from 'vitest'
import { TestServer } from '../../support/server.ts'

test('the API lists a renamed setting under its released and current names', async () => {
  await using server = await TestServer.start({ flags: ['--access.token-ttl=20s'] })
  const response = await fetch(`${server.url}/cairn/v1/settings`)
  expect(await response.json()).toEqual({
    settings: expect.arrayContaining([
      {
        name: 'access.login_life',
        currentName: 'access.token_ttl',
        value: '"20s"',
        from: '--access.token-ttl',
      },
    ]),
  })
})
