import { expect, test } from 'vitest'
import { ListCorrector, type ReadCatalog } from '../../../src/adapters/bridge/list-corrector.ts'
import type { Instance } from '../../../src/client/transport.ts'
import { ref } from '../../core/registry/build.ts'

const DB = ref('db')

function host(port: number, fields: Partial<Instance> = {}): Instance {
  const usual = { weight: 1, healthy: true, enabled: true, cluster: 'DEFAULT', metadata: {} }
  return { ip: '127.0.0.1', port, ...usual, persistent: true, ...fields }
}

/** `lists` receives each delivered list: `1+` is healthy, `1-` unhealthy and `1x` disabled. */
function start(readCatalog: ReadCatalog) {
  const lists: string[] = []
  const corrector = new ListCorrector(readCatalog, (_, instances, errors) => {
    const states = instances.map(
      ({ port, enabled, healthy }) => port + (enabled ? (healthy ? '+' : '-') : 'x'),
    )
    lists.push([...states, ...errors.map(() => 'error')].join(' '))
  })
  const push = (ports: readonly number[], isProtected = false): Promise<void> => {
    corrector.add({ ref: DB, instances: ports.map((port) => host(port)), isProtected })
    return corrector.settled(DB)
  }
  return { corrector, lists, push }
}

test('a disabled persistent instance is distinguished from a deregistered one', async () => {
  let catalog = [host(1), host(2, { enabled: false })]
  const { lists, push } = start(async () => catalog)
  await push([1, 2, 3])
  await push([1])
  catalog = [host(1)]
  await push([1])
  expect(lists).toEqual(['1+ 2+ 3+', '1+ 2x', '1+'])
})

test('without the catalog, nothing recovers and nothing counts as deregistered', async () => {
  const catalogs = [[host(1), host(2, { healthy: false }), host(3)]]
  const { lists, push } = start(async () => catalogs.pop() ?? Promise.reject(new Error('down')))
  await push([1, 2, 3], true)
  await push([1, 2], true)
  expect(lists).toEqual(['1+ 2- 3+', '1+ 2- 3x error'])
})

test('a late catalog response neither replaces a newer list nor outlives its connection', async () => {
  const { corrector, lists, push } = start(async () => [host(1, { healthy: false })])
  await Promise.all([push([1], true), push([1, 2])])
  const pending = push([1, 2], true)
  corrector.cancelAll()
  await pending
  expect(lists).toEqual(['1+ 2+'])
})

test('instances of an earlier connection do not appear in the lists of the next one', async () => {
  const catalogs = [Promise.resolve([]), undefined]
  const { corrector, lists, push } = start(() => catalogs.pop() ?? Promise.reject(new Error('503')))
  await push([1, 2])
  corrector.cancelAll()
  await push([])
  await push([])
  expect(lists).toEqual(['1+ 2+', '', ''])
})
