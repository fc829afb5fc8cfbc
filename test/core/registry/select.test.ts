import { Instances } from '../../../src/core/registry/instances.ts'
import { describe, expect, test } from 'vitest'
import { parseClusterName, parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import { inClusters, isProtected } from '../../../src/core/registry/select.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { emptyService, type RegistryService } from '../../../src/core/registry/state.ts'
import { instance, ref } from './build.ts'
import { preferredInstances } from '../../../src/core/routing/routed-list.ts'

function serviceOf(...all: readonly Instance[]): RegistryService {
  return { ...emptyService(ref('orders')), instances: Instances.of(all) }
}

describe('the instances of a service', () => {
  test('are sorted regardless of insertion order', () => {
    const a = instance(1, { ip: parseHost('10.0.0.1'), port: parsePort('80') })
    const b = instance(1, { ip: parseHost('10.0.0.1'), port: parsePort('443') })
    const c = instance(1, { ip: parseHost('10.0.0.1'), cluster: parseClusterName('z') })
    const d = instance(1, { ip: parseHost('10.0.0.2'), port: parsePort('1') })
    expect(serviceOf(d, c, b, a).instances.list).toEqual([b, a, c, d])
    expect(serviceOf(a, c, d, b).instances.list).toEqual([b, a, c, d])
  })

  test('are those of the named clusters, or all when none is named', () => {
    const hz = instance(1, { cluster: parseClusterName('hz') })
    const sh = instance(2, { cluster: parseClusterName('sh') })
    expect(inClusters([hz, sh], new Set())).toEqual([hz, sh])
    expect(inClusters([hz, sh], new Set([sh.cluster]))).toEqual([sh])
    expect(inClusters([hz, sh], new Set([parseClusterName('bj')]))).toEqual([])
  })
})

describe('the protect rule', () => {
  test.each([
    [0, 0, 0, false, 'nothing to protect'],
    [0, 3, 0, true, 'none healthy: fail open'],
    [1, 3, 0, false, 'one healthy'],
    [1, 2, 0.5, true, 'exactly at the threshold'],
    [2, 3, 0.5, false, 'above it'],
    [3, 3, 1, true, 'a threshold of 1 always returns all'],
  ])('%d of %d healthy, threshold %d: %s (%s)', (healthy, total, threshold, isGivenAll) => {
    expect(isProtected(healthy, total, threshold)).toBe(isGivenAll)
  })
})

describe('instances of another data centre', () => {
  const local = instance(1)
  const remote = instance(2, { far: true })
  const unhealthy = { healthy: false }
  test.each([
    ['a local one is healthy', [local, remote], [local]],
    ['local is unhealthy', [{ ...local, ...unhealthy }, remote], [remote]],
    ['local is disabled', [{ ...local, enabled: false }, remote], [remote]],
    ['there is no local one', [remote], [remote]],
  ])('%s', (_, all, given) => {
    expect(preferredInstances(all)).toEqual(given)
  })

  test('local instances are preferred if none is healthy anywhere', () => {
    const all = [instance(1, unhealthy), instance(2, { ...unhealthy, far: true })]
    expect(preferredInstances(all)).toEqual([all[0]])
  })
})
