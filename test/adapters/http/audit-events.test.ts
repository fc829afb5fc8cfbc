import { expect, test, vi } from 'vitest'
import { HttpFixture } from './fixture.ts'

test('durable changes are audited, but repeated and ephemeral registrations are not', async () => {
  await using fixture = new HttpFixture()
  const log = vi.spyOn(fixture.member.audit, 'log')
  const instance = '/nacos/v1/ns/instance?serviceName=db&ip=10.0.0.1&port=80&ephemeral=false'
  for (const request of [
    'POST /nacos/v1/ns/instance?serviceName=web&ip=10.0.0.1&port=80',
    'POST /nacos/v1/ns/service?serviceName=db',
    `POST ${instance}`,
    `POST ${instance}`,
    `PUT ${instance}&enabled=false`,
    `DELETE ${instance}`,
    'PUT /nacos/v1/ns/service?serviceName=db&protectThreshold=0.5',
    'DELETE /nacos/v1/ns/service?serviceName=db',
  ] as const)
    expect(await fixture.text(request)).toBe('ok')
  expect(log.mock.calls.map(([, operation]) => operation)).toEqual([
    'service_created',
    'instance_added',
    'instance_changed',
    'instance_removed',
    'service_changed',
    'service_removed',
  ])
})

test('a list with contents is audited, and the read of one config is not', async () => {
  await using fixture = new HttpFixture()
  const log = vi.spyOn(fixture.member.audit, 'logConfigList')
  await fixture.text('POST /nacos/v1/cs/configs?dataId=a&group=G&content=x')
  await fixture.text('GET /nacos/v1/cs/configs?dataId=a&group=G')
  expect(log).not.toHaveBeenCalled()
  await fixture.text('GET /nacos/v1/cs/configs?search=blur&dataId=&group=&pageNo=1&pageSize=9')
  expect(log).toHaveBeenCalledOnce()
})

test('a definition that repoints a name is audited with both addresses', async () => {
  await using fixture = new HttpFixture()
  const log = vi.spyOn(fixture.member.audit, 'log')
  for (const address of ['10.0.0.1:80', '10.0.0.1:80', '10.0.0.2:80']) {
    const query = `owner=ci&prune=true&definition=${JSON.stringify({ instances: [address] })}`
    await fixture.text(`PUT /cairn/v1/service/definition?serviceName=db&${query}`)
  }
  const events = log.mock.calls.map(([, operation, subject]) => `${operation} ${subject}`)
  expect(events.filter((event) => event.startsWith('instance_'))).toEqual([
    'instance_added public/DEFAULT_GROUP/db 10.0.0.1:80',
    'instance_added public/DEFAULT_GROUP/db 10.0.0.2:80',
    'instance_removed public/DEFAULT_GROUP/db 10.0.0.1:80',
  ])
})
