import { expect, test } from 'vitest'
import { listClientKinds } from '../../../src/core/risks/client-kinds.ts'

/** Returns the network `10.SECOND.0.0/BITS`. */
function network(second: number, bits: number): { octets: Uint8Array; bits: number } {
  return { octets: Uint8Array.of(10, second, 0, 0), bits }
}

test('without sites and views, all clients are alike', () => {
  expect(listClientKinds([], [])).toEqual([{ site: undefined, hiddenNamespaces: [] }])
})

test('each combination of a site and views that some network has is one kind', () => {
  const sites = [
    { ...network(0, 8), cluster: 'Main' },
    { ...network(1, 16), cluster: 'east' },
    { ...network(2, 16), cluster: 'east' },
    { ...network(3, 16), cluster: 'west' },
  ]
  const views = [{ networks: [network(1, 24), network(3, 16)], namespaces: ['prod'] }]
  const kinds = listClientKinds(sites, views)
  expect(kinds.map(({ site, hiddenNamespaces }) => `${site} ${hiddenNamespaces.join()}`)).toEqual([
    'undefined prod',
    'main prod',
    'east prod',
    'west ',
    'east ',
  ])
})
