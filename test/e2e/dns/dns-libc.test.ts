import { expect, test } from 'vitest'
import { canIsolateNetwork, IsolatedNetwork } from '../../support/isolated-network.ts'
import { eventually } from '../../support/server.ts'

const canRun = canIsolateNetwork('getent')
if (!canRun) console.warn('no root, unshare, ip or getent: glibc is not asked')

test.skipIf(!canRun)('getent, which is glibc, finds services by all their names', async () => {
  await using network = await IsolatedNetwork.start()
  network.register('order-service', '10.0.0.7')
  network.register('order-service', '10.1.0.7')
  network.register('v6-service', '2001:db8::7')
  const lookUp = (database: string, name: string): readonly string[] => {
    const found = network.run('sh', '-c', `getent ${database} ${name} || true`)
    const addresses = found.split('\n').flatMap((line) => line.split(/\s+/).slice(0, 1))
    return [...new Set(addresses.filter(Boolean))].toSorted((a, b) => a.localeCompare(b))
  }
  const both = ['10.0.0.7', '10.1.0.7']
  await eventually(() => expect(lookUp('ahostsv4', 'order-service.nacos')).toEqual(both))
  expect(lookUp('ahostsv4', 'order-service.default.public.nacos')).toEqual(both)
  expect(lookUp('ahostsv4', '10-0-0-7.nacos')).toEqual(['10.0.0.7'])
  expect(lookUp('ahostsv6', 'v6-service.nacos')).toEqual(['2001:db8::7'])
  expect(lookUp('ahostsv4', 'nope.nacos')).toEqual([])
})
