import { expect, test } from 'vitest'
import { parseFuzzyPattern } from '../../../src/core/nacos/grpc/fuzzy.ts'
import { AUTHOR, publicationOf, refOf, toWrite } from '../../engine/configs.ts'
import type { GrpcClient } from './client.ts'
import { deregister, register } from './requests.ts'
import { GrpcFixture } from './fixture.ts'

/** Summarizes the next push as its type and the keys that it names. */
async function nextPush(client: GrpcClient): Promise<string> {
  const { json } = await client.next()
  const { syncType, contexts, serviceKey, groupKey, changedType, changeType } = json
  if (!Array.isArray(contexts)) {
    const type = changedType ?? changeType
    const key = serviceKey ?? groupKey
    return `${String(type)} ${String(key)}`
  }
  const names = contexts.map((context: Record<string, string>) => {
    return ` ${context['changedType']} ${context['serviceKey'] ?? context['groupKey']}`
  })
  return String(syncType) + names.toSorted().join('')
}

const watch = (groupKeyPattern: string, more: object = {}): object => {
  return { groupKeyPattern, watchType: 'WATCH', receivedGroupKeys: [], initializing: true, ...more }
}

test('a service pattern watch gets existing services, then additions and removals', async () => {
  await using fixture = await GrpcFixture.start()
  const publisher = await fixture.connect()
  const watcher = await fixture.connect()
  for (const name of ['g-1', 'g-2', 'other']) {
    await publisher.request('InstanceRequest', register(name, 1))
  }
  const pattern = 'public>>DEFAULT_GROUP>>g-*'
  const answer = await watcher.request('NamingFuzzyWatchRequest', watch(pattern))
  expect([answer.type, answer.json['errorCode']]).toEqual(['NamingFuzzyWatchResponse', 0])
  fixture.built.clock.pass(10)
  expect(await nextPush(watcher)).toBe(
    'FUZZY_WATCH_INIT_NOTIFY ADD_SERVICE public@@DEFAULT_GROUP@@g-1' +
      ' ADD_SERVICE public@@DEFAULT_GROUP@@g-2',
  )
  expect(await nextPush(watcher)).toBe('FINISH_FUZZY_WATCH_INIT_NOTIFY')
  await fixture.until(() => fixture.built.member.deliveries.counts.taken === 2)
  await publisher.request('InstanceRequest', register('g-3', 1))
  expect(await nextPush(watcher)).toBe('ADD_SERVICE public@@DEFAULT_GROUP@@g-3')
  await fixture.until(() => fixture.built.member.deliveries.counts.taken === 3)
  await publisher.request('InstanceRequest', register('g-3', 2))
  await publisher.request('InstanceRequest', deregister('g-3', 2))
  expect(await nextPush(watcher)).toBe('DELETE_SERVICE public@@DEFAULT_GROUP@@g-3')
  // After a reconnect the client sends the keys it has and receives the difference.
  const received = ['public@@DEFAULT_GROUP@@g-1', 'public@@DEFAULT_GROUP@@g-9']
  const again = watch(pattern, { receivedGroupKeys: received, initializing: false })
  await watcher.request('NamingFuzzyWatchRequest', again)
  fixture.built.clock.pass(10)
  expect(await nextPush(watcher)).toBe(
    'FUZZY_WATCH_DIFF_SYNC_NOTIFY ADD_SERVICE public@@DEFAULT_GROUP@@g-2' +
      ' DELETE_SERVICE public@@DEFAULT_GROUP@@g-9',
  )
  await watcher.request('NamingFuzzyWatchRequest', watch(pattern, { watchType: 'CANCEL_WATCH' }))
  await publisher.request('InstanceRequest', register('g-4', 1))
  await watcher.request('HealthCheckRequest')
  expect(watcher.pushes).toEqual([])
})

const of = (dataId: string): object => ({ dataId, group: 'G', tenant: '', content: '1' })

test('a config pattern watch gets existing configs, then changes and removals', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('ConfigPublishRequest', of('a.txt'))
  await client.request('ConfigFuzzyWatchRequest', watch('public>>*>>*.txt'))
  fixture.built.clock.pass(10)
  expect(await nextPush(client)).toBe('FUZZY_WATCH_INIT_NOTIFY ADD_CONFIG a.txt+G+public')
  expect(await nextPush(client)).toBe('FINISH_FUZZY_WATCH_INIT_NOTIFY')
  await fixture.until(() => fixture.built.member.deliveries.counts.taken === 2)
  await client.request('ConfigPublishRequest', of('b.txt'))
  expect(await nextPush(client)).toBe('CONFIG_CHANGED b.txt+G+public')
  await fixture.until(() => fixture.built.member.deliveries.counts.taken === 3)
  await client.request('ConfigRemoveRequest', of('a.txt'))
  expect(await nextPush(client)).toBe('DELETE_CONFIG a.txt+G+public')
})

test('a pattern with over 500 names says so, and reports no deletion until all fit', async () => {
  await using fixture = await GrpcFixture.start()
  const { member, clock } = fixture.built
  const names = Array.from({ length: 501 }, (_, n) => `r${n}`)
  for (const name of [...names, 'other'])
    await member.configs.publish(toWrite(refOf(name)), publicationOf('1'), AUTHOR)
  const client = await fixture.connect()
  const synchronize = async (known: readonly string[]): Promise<unknown> => {
    const receivedGroupKeys = known.map((name) => `${name}+G+public`)
    const body = watch('public>>G>>r*', { receivedGroupKeys, initializing: false })
    const response = client.request('ConfigFuzzyWatchRequest', body)
    // The scan starts with the request, and needs the clock.
    await client.request('HealthCheckRequest')
    clock.pass(10)
    return (await response).json['errorCode']
  }
  expect(await synchronize(names.slice(1))).toBe(50_311)
  expect(await nextPush(client)).toBe('CONFIG_CHANGED r0+G+public')
  await fixture.until(() => member.deliveries.counts.taken === 1)
  await client.request('ConfigRemoveRequest', of('r0'))
  expect(await nextPush(client)).toBe('DELETE_CONFIG r0+G+public')
  expect(await synchronize(names.slice(0, 500))).toBe(0)
  expect(await nextPush(client)).toBe(
    'FUZZY_WATCH_DIFF_SYNC_NOTIFY ADD_CONFIG r500+G+public DELETE_CONFIG r0+G+public',
  )
})

test.each([
  ['n>>G>>a*', 'G', 'abc', true],
  ['n>>G>>a*', 'G', 'bac', false],
  ['n>>G>>*c', 'G', 'abc', true],
  ['n>>G>>*b*', 'G', 'abc', true],
  ['n>>*>>*', 'any', 'abc', true],
  ['n>>G>>abc', 'G', 'abc', true],
  ['n>>H>>abc', 'G', 'abc', false],
  ['n>>G>>a*c', 'G', 'abc', false],
  ['garbage', '', '', false],
])('%s: %s %s', (pattern, group, name, isMatch) => {
  expect(parseFuzzyPattern(pattern).matches(group, name)).toBe(isMatch)
})
