import { describe, expect, test } from 'vitest'
import { toImportedInstance, ORIGIN_KEY } from '../../../src/core/bridge/remote-instance.ts'
import {
  planImport,
  type ImportState,
  type ReconcilePlan,
} from '../../../src/core/bridge/reconcile.ts'
import { parseClusterName, parseHost } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance } from '../registry/build.ts'
import { bridge, remoteInstance, OLD } from './build.ts'

const HOUR = millis(3_600_000)
const NOW = millis(10 * HOUR)

/** Returns the instance 10.0.0.n as imported from an earlier list. */
function copy(n: number, other: Partial<Instance> = {}): Instance {
  return instance(n, { ...toImportedInstance(remoteInstance(n), OLD), ...other })
}

function plan(state: Partial<ImportState>): ReconcilePlan {
  return planImport({
    bridge: OLD,
    place: 'near',
    local: [],
    ended: new Set(),
    remote: undefined,
    confirmed: new Set(),
    missing: new Map(),
    areListsComplete: false,
    exported: new Set(),
    unreachableSince: undefined,
    now: NOW,
    keepMs: HOUR,
    capacity: 1_000,
    ...state,
  })
}

function numberOf(text: string): number {
  return Number(/^10\.0\.0\.(\d+)/.exec(text)?.[1])
}

/** Returns the last byte of each address that the plan puts or removes. */
function written({ puts, removals }: ReconcilePlan): object {
  return { puts: puts.map(({ ip }) => numberOf(ip)), removals: removals.map(numberOf) }
}

/** Returns a `missing` map in which the instance has been missing for `ms`. */
function ago(ms: number, { key }: Instance): ImportState['missing'] {
  return new Map([[key, millis(NOW - ms)]])
}

const DEAD = { healthy: false, down: 'checks' } as const

describe('a remote list imports', () => {
  test('new instances with all client-visible fields and their origin', () => {
    const other = { weight: 2, healthy: false, cluster: 'a', metadata: { zone: 'b' } }
    const [made] = plan({ remote: [remoteInstance(1, other)] }).puts
    expect(made).toMatchObject({ weight: 2, healthy: false, cluster: 'a', copiedFrom: 'old' })
    expect(made?.metadata).toEqual(
      new Map([
        ['zone', 'b'],
        [ORIGIN_KEY, 'old'],
      ]),
    )
  })

  test.each([
    ['its weight', { weight: 3 }],
    ['its health', { healthy: false }],
    ['its metadata', { metadata: { version: '2' } }],
    ['whether it is enabled', { enabled: false }],
  ])('a change of %s', (_, other) => {
    const state = {
      local: [copy(1), copy(2)],
      remote: [remoteInstance(1, other), remoteInstance(2)],
    }
    expect(written(plan(state))).toEqual({ puts: [1], removals: [] })
  })

  test('nothing if it is unchanged', () => {
    const state = { local: [copy(1)], remote: [remoteInstance(1)] }
    expect(written(plan(state))).toEqual({ puts: [], removals: [] })
  })

  test('an instance that health checks had marked as down', () => {
    const [made] = plan({ local: [copy(1, DEAD)], remote: [remoteInstance(1)] }).puts
    expect(made).toMatchObject({ healthy: true })
  })

  test('only as many instances as the quota allows', () => {
    const state = {
      local: [copy(1)],
      remote: [1, 2, 3, 4].map((n) => remoteInstance(n)),
      capacity: 2,
    }
    expect(written(plan(state))).toEqual({ puts: [2, 3], removals: [] })
    expect(plan(state).skipped).toBe(1)
  })
})

describe('never imported is', () => {
  test('an instance with an origin marker', () => {
    const marked = remoteInstance(1, { metadata: { [ORIGIN_KEY]: 'third' } })
    expect(written(plan({ remote: [marked, remoteInstance(2)] }))).toEqual({
      puts: [2],
      removals: [],
    })
  })

  test.each([
    ['in another cluster', { cluster: parseClusterName('a') }],
    ['as a persistent one', { kind: 'persistent' as const }],
    ['though it is unhealthy', { healthy: false }],
  ])('an address that is registered locally, %s', (_, other) => {
    const state = { local: [instance(1, other)], remote: [remoteInstance(1), remoteInstance(2)] }
    expect(written(plan(state))).toEqual({ puts: [2], removals: [] })
  })

  test('an address imported by an earlier bridge, so two bridges do not alternate', () => {
    const first = bridge('a')
    const second = bridge('b')
    const both = [
      toImportedInstance(remoteInstance(1), first),
      toImportedInstance(remoteInstance(1, { cluster: 'x' }), second),
    ]
    const here = both.map((fields) => instance(1, fields))
    expect(
      written(plan({ bridge: first, local: here, remote: [remoteInstance(1)] })),
    ).toMatchObject({
      removals: [],
    })
    const later = plan({
      bridge: second,
      local: here,
      remote: [remoteInstance(1, { cluster: 'x' })],
    })
    expect(written(later)).toEqual({ puts: [], removals: [1] })
  })
})

describe('an imported instance is removed', () => {
  test('if an earlier list of this connection had it and the next one does not', () => {
    const here = [copy(1), copy(2)]
    const { confirmed } = plan({ local: here, remote: [remoteInstance(1), remoteInstance(2)] })
    const next = plan({ local: here, remote: [remoteInstance(2)], confirmed })
    expect(written(next)).toEqual({ puts: [], removals: [1] })
  })

  test('when the same address registers locally, in any cluster', () => {
    const here = [copy(1), instance(1, { cluster: parseClusterName('a') })]
    expect(written(plan({ local: here, remote: [remoteInstance(1)] }))).toEqual({
      puts: [],
      removals: [1],
    })
  })

  test('but not because its marker was removed from the metadata', () => {
    const here = [copy(1, { metadata: new Map() })]
    expect(written(plan({ local: here, remote: [remoteInstance(1)] }))).toEqual({
      puts: [1],
      removals: [],
    })
  })

  test('but local instances and those of other bridges never are', () => {
    const here = [instance(1), instance(2, { copiedFrom: bridge('other') })]
    const state = { local: here, remote: [], confirmed: new Set(here.map(({ key }) => key)) }
    expect(written(plan(state))).toEqual({ puts: [], removals: [] })
  })
})

describe('an instance is missing from the list of a new connection:', () => {
  test('it stays and becomes unverified', () => {
    const { missing, ...rest } = plan({ local: [copy(1)], remote: [] })
    expect(written({ missing, ...rest })).toEqual({ puts: [], removals: [] })
    expect([...missing.values()]).toEqual([NOW])
  })

  test.each([
    ['after a minute, if it fails its checks', 60_000, DEAD, [1]],
    ['not before that', 59_999, DEAD, []],
    ['not while it passes its checks', 599_999, {}, []],
    ['not because of its reported health', 599_999, { healthy: false }, []],
    ['after ten minutes, regardless of its checks', 600_000, {}, [1]],
  ])('it is removed %s', (_, missingMs, other, removals) => {
    const imported = copy(1, other)
    const state = { local: [imported], remote: [], missing: ago(missingMs, imported) }
    expect(written(plan(state))).toEqual({ puts: [], removals })
  })
})

test('a reachable instance missing from complete remote lists is removed after a minute', () => {
  const imported = copy(1)
  const state = { local: [imported, copy(2)], remote: [remoteInstance(2)], areListsComplete: true }
  expect(written(plan({ ...state, missing: ago(59_999, imported) }))).toEqual({
    puts: [],
    removals: [],
  })
  expect(written(plan({ ...state, missing: ago(60_000, imported) }))).toEqual({
    puts: [],
    removals: [1],
  })
})

describe('while the remote registry is unreachable', () => {
  test.each([
    ['an imported instance stays', HOUR, {}, []],
    ['an instance that fails its checks also stays', HOUR - 1, DEAD, []],
    ['an instance that fails its checks is removed after `keep`', HOUR, DEAD, [1]],
  ])('%s', (_, silentMs, other, removals) => {
    const state = { local: [copy(1, other)], unreachableSince: millis(NOW - silentMs) }
    expect(written(plan(state))).toEqual({ puts: [], removals })
  })
})

test('IPv6 addresses and host names are imported too', () => {
  const many = ['2001:db8::7', 'db.example.test'].map((ip) => remoteInstance(1, { ip }))
  expect(plan({ remote: many }).puts.map(({ ip }) => ip)).toEqual(
    ['2001:db8::7', 'db.example.test'].map(parseHost),
  )
})

test('imported instances follow the `place` setting of their bridge', () => {
  const [put] = plan({ local: [copy(1)], remote: [remoteInstance(1)], place: 'far' }).puts
  expect(put?.far).toBe(true)
  const far = instance(1, { ...toImportedInstance(remoteInstance(1), OLD, 'far') })
  expect(plan({ local: [far], remote: [remoteInstance(1)], place: 'far' }).puts).toEqual([])
  expect(plan({ local: [far], remote: [remoteInstance(1)] }).puts).toMatchObject([
    { far: undefined },
  ])
})
