import { once } from 'node:events'
import {
  connect,
  createServer,
  type ClientHttp2Session,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2'
import type { AddressInfo } from 'node:net'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Nacos } from '../../src/client/index.ts'
import { findService } from '../../src/core/registry/state.ts'
import { GrpcFixture } from '../adapters/grpc/fixture.ts'
import { ref } from '../core/registry/build.ts'
import { HANG_MS } from '../support/eventually.ts'

/**
 * An HTTP/2 proxy that can send GOAWAY, so that running streams continue and no new streams start.
 */
class Proxy implements Disposable {
  readonly #server = createServer()
  readonly #upstreams = new Map<Http2Session, ClientHttp2Session>()

  constructor(port: number) {
    this.#server.on('session', (session) => {
      const onward = connect(`http://127.0.0.1:${port}`)
      onward.on('error', () => undefined)
      this.#upstreams.set(session, onward)
      session.on('close', () => {
        this.#upstreams.delete(session)
        onward.destroy()
      })
    })
    this.#server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const { ':path': path, 'content-type': type } = headers
      const forwarded = { ':method': 'POST', ':path': path, 'content-type': type, te: 'trailers' }
      const onward = stream.session && this.#upstreams.get(stream.session)?.request(forwarded)
      if (onward === undefined) {
        stream.close()
        return
      }
      for (const side of [stream, onward]) side.on('error', () => undefined)
      stream.respond({ 'content-type': type }, { waitForTrailers: true })
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
      stream.pipe(onward).pipe(stream)
    })
  }

  async listen(): Promise<number> {
    this.#server.listen(0, '127.0.0.1')
    await once(this.#server, 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  /** Sends GOAWAY on all open connections and resolves when the clients have closed them. */
  async goAway(): Promise<void> {
    const ends = Array.from(this.#upstreams.keys(), (session) => {
      session.goaway()
      return once(session, 'close')
    })
    await Promise.all(ends)
  }

  [Symbol.dispose](): void {
    for (const session of this.#upstreams.keys()) session.destroy()
    this.#server.close()
  }
}

let fixture: GrpcFixture
let proxy: Proxy
let nacos: Nacos
beforeEach(async () => {
  fixture = await GrpcFixture.start()
  proxy = new Proxy(fixture.port)
  nacos = new Nacos(`127.0.0.1:${(await proxy.listen()) - 1_000}`, { timeout: HANG_MS })
})
afterEach(async () => {
  await nacos.close()
  proxy[Symbol.dispose]()
  await fixture[Symbol.asyncDispose]()
})

/** Returns the connection that owns the instance of `orders`. */
function owner(): string | undefined {
  const found = findService(fixture.built.member.registry.snapshot, ref('orders'))
  return found?.instances.list[0]?.connection
}

test('an instance stays healthy behind a proxy that recycles connections', async () => {
  await nacos.register('orders', { ip: '10.0.0.1', port: 80 })
  const reasons: string[] = []
  fixture.built.member.registry.onCommit((done) => {
    for (const change of done) if ('reason' in change) reasons.push(change.reason)
  })
  for (let n = 0; n < 3; n++) {
    const before = owner()
    await proxy.goAway()
    await fixture.until(() => owner() !== before && fixture.server.clients.size === 1)
  }
  expect(fixture.hosts('orders')).toBe('10.0.0.1:80/DEFAULT+')
  expect(reasons).not.toContain('disconnected')
})

test('an idle connection is not reopened', async () => {
  expect(await nacos.config('a')).toBeUndefined()
  await proxy.goAway()
  expect(nacos.status().configs.state).toBe('idle')
  expect(await nacos.config('a')).toBeUndefined()
})
