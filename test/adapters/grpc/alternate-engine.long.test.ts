import { describe } from 'vitest'

/** The HTTP/2 engine that `npm test` does not cover. */
const OTHER = 'node'

process.env['CAIRN_GRPC_ENGINE'] = OTHER

describe(`with grpc.engine = "${OTHER}"`, async () => {
  await import('./random-requests.test.ts')
  await import('./config.test.ts')
  await import('./fuzzy.test.ts')
  await import('./naming.test.ts')
  await import('./pause.test.ts')
  await import('./rules.test.ts')
  await import('./server.test.ts')
  await import('./unauthenticated.test.ts')
})
