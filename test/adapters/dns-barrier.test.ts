import { expect, test } from 'vitest'
import type { ZonePublisher } from '../../src/engine/ports.ts'
import { GrpcFixture } from './grpc/fixture.ts'
import { register } from './grpc/requests.ts'
import { HttpFixture } from './http/fixture.ts'

const INSTANCE = 'serviceName=a&ip=10.0.0.1&port=80'

/**
 * Sends a request while DNS lags, and checks that the response comes only after DNS has caught up.
 * Returns the sizes and the service for which the request has waited.
 */
async function findWait(zones: ZonePublisher, send: () => Promise<unknown>): Promise<string> {
  const asked = Promise.withResolvers<string>()
  const published = Promise.withResolvers<void>()
  zones.whenPublished = (sizes, ref) => {
    asked.resolve(`${sizes} ${ref?.name ?? '*'}`)
    return published.promise
  }
  let hasResponse = false
  const response = send().then(() => (hasResponse = true))
  const wait = await Promise.race([asked.promise, response.then(() => 'none')])
  for (let turn = 0; turn < 20; turn++) await new Promise((done) => setImmediate(done))
  expect(hasResponse).toBe(wait === 'none')
  published.resolve()
  await response
  return wait
}

test.each([
  [`POST /nacos/v1/ns/instance?${INSTANCE}&weight=2`, 'small a'],
  [`POST /nacos/v1/ns/instance?serviceName=b&ip=10.0.0.2&port=80&ephemeral=false`, 'small b'],
  [`DELETE /nacos/v1/ns/instance?${INSTANCE}`, 'small a'],
  ['POST /cairn/v1/hosts/drain?ip=10.0.0.1', 'all *'],
  ['GET /cairn/v1/host/traffic?ip=10.0.0.1', 'all *'],
  ['GET /cairn/v1/service?serviceName=a', 'all a'],
  ['GET /nacos/v1/ns/instance/list?serviceName=a', 'none'],
  ['POST /nacos/v1/cs/configs?dataId=a&group=b&content=c', 'none'],
])('the response to %s waits for DNS: %s', async (request, wait) => {
  await using http = new HttpFixture()
  await http.text(`POST /nacos/v1/ns/instance?${INSTANCE}`)
  expect(await findWait(http.table, () => http.text(request))).toBe(wait)
})

test('the response to a namespace alias waits until the DNS threads have it', async () => {
  const asked = Promise.withResolvers<void>()
  const applied = Promise.withResolvers<void>()
  await using http = new HttpFixture({
    whenDnsSettingsApplied: () => {
      asked.resolve()
      return applied.promise
    },
  })
  await http.text(`POST /nacos/v1/ns/instance?${INSTANCE}&namespaceId=n1`)
  let hasResponse = false
  const response = http.text('PUT /cairn/v1/namespace/alias?namespaceId=n1&alias=prod')
  await Promise.race([asked.promise, response.then(() => (hasResponse = true))])
  for (let turn = 0; turn < 20; turn++) await new Promise((done) => setImmediate(done))
  expect(hasResponse).toBe(false)
  applied.resolve()
  expect(JSON.parse(await response)).toMatchObject({ alias: 'prod', changed: true })
})

test('the response to a registration over gRPC waits for DNS', async () => {
  await using grpc = await GrpcFixture.start()
  const client = await grpc.connect()
  const send = (): Promise<unknown> => client.request('InstanceRequest', register('a', 1))
  expect(await findWait(grpc.built.zones, send)).toBe('small a')
})
