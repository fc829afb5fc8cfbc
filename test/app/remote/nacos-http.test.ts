import { expect, test } from 'vitest'
import { isCairn, NacosV1 } from '../../../src/app/remote/nacos-http.ts'
import { NacosHttpSession } from '../../../src/app/remote/nacos-session.ts'
import { CairnError, type ErrorCode } from '../../../src/kernel/errors.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'

/** Tests a Cairn behind a proxy that answers Cairn's own routes with an error. */
async function isCairnBehindProxy(code: ErrorCode): Promise<boolean> {
  await using http = new HttpFixture()
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  const session = new NacosHttpSession(`${url}/nacos`)
  const read: NacosHttpSession['read'] = (path, query) =>
    path.startsWith('/cairn/')
      ? Promise.reject(new CairnError(code, 'proxy'))
      : session.read(path, query)
  return await isCairn(new NacosV1({ read }), { read })
}

test.each(['not_found', 'permission_denied', 'internal'] as const)(
  'a Cairn is recognised although a proxy answers its own routes with %s',
  async (code) => expect(await isCairnBehindProxy(code)).toBe(true),
)

test('a busy server is not taken for a Nacos', async () => {
  await expect(isCairnBehindProxy('overloaded')).rejects.toThrow('proxy')
})
