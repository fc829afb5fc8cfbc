import { expect, test } from 'vitest'
import { withProxyNote } from '../../../src/adapters/bridge/proxy-note.ts'
import { CairnError } from '../../../src/kernel/errors.ts'

const PROXY = { NODE_USE_ENV_PROXY: '1', HTTPS_PROXY: 'http://ops:secret@proxy:3128' }
const FAILURE = 'no tunnel via http://ops:secret@proxy:3128'
const NOTED =
  'no tunnel via http://proxy:3128; the proxy http://proxy:3128 applies unless NO_PROXY lists west.corp'

test.each([
  [PROXY, true, NOTED],
  [{ ...PROXY, NO_PROXY: 'east.corp' }, true, NOTED],
  [{ ...PROXY, NO_PROXY: 'a, .corp' }, true, FAILURE],
  [PROXY, false, FAILURE],
  [{ HTTPS_PROXY: PROXY.HTTPS_PROXY }, true, FAILURE],
])('with %j and TLS %s, the error is "%s"', (env, isTls, message) => {
  const error = new CairnError('unavailable', FAILURE)
  expect(withProxyNote(error, { host: 'west.corp', isTls }, env)).toMatchObject({ message })
})
