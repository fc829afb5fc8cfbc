import { expect, test } from 'vitest'
import {
  areSameExports,
  selectExports,
  type ExportInput,
} from '../../../src/core/bridge/exported-instances.ts'
import { toImportedInstance, ORIGIN_KEY } from '../../../src/core/bridge/remote-instance.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance } from '../registry/build.ts'
import { remoteInstance, OLD } from './build.ts'

const MARKED = { metadata: { [ORIGIN_KEY]: 'cairn' } }

/** Returns the last byte of each exported address. */
function exported(owned: Partial<ExportInput>): string {
  const instances = selectExports({ local: [], remote: [], exported: new Set(), ...owned })
  return instances.map(({ ip }) => ip.split('.')[3]).join(' ')
}

test('all local instances are exported with an origin marker', () => {
  const here = [instance(1, { metadata: new Map([['zone', 'a']]) }), instance(2)]
  const [first] = selectExports({ local: here, remote: [], exported: new Set() })
  expect(first?.metadata).toEqual(new Map([...new Map([['zone', 'a']]), [ORIGIN_KEY, 'cairn']]))
  expect(exported({ local: here })).toBe('1 2')
})

test.each([
  ['an imported instance', toImportedInstance(remoteInstance(1), OLD)],
  [
    'an instance with an unrecognized bridge marker',
    { metadata: new Map([[ORIGIN_KEY, 'third']]) },
  ],
  ['a disabled instance', { enabled: false }],
  [
    'a drained instance',
    { drain: { by: 'operator', phase: 'leaving', outAt: millis(0), clearAt: millis(0) } } as const,
  ],
])('%s is not exported', (_, other) => {
  expect(exported({ local: [instance(1, other), instance(2)] })).toBe('2')
})

test('an address with two entries is exported once, as the entry that can take traffic', () => {
  const local = [instance(1), instance(1, { kind: 'persistent', healthy: false })]
  const exports = selectExports({ local, remote: [], exported: new Set() })
  expect(exports).toMatchObject([{ ip: '10.0.0.1', healthy: true }])
})

test('an instance that is also registered remotely is not exported twice', () => {
  const here = [instance(1), instance(2)]
  expect(exported({ local: here, remote: [remoteInstance(1, { cluster: 'a' })] })).toBe('2')
})

test('an exported instance stays exported if its marker is removed', () => {
  const here = [instance(1)]
  const alreadyExported = new Set(['10.0.0.1 8080'])
  expect(
    exported({ local: here, remote: [remoteInstance(1, MARKED)], exported: alreadyExported }),
  ).toBe('1')
  expect(exported({ local: here, remote: [remoteInstance(1)], exported: alreadyExported })).toBe(
    '1',
  )
})

test('an export is withdrawn when its client also registers remotely', () => {
  const both = [remoteInstance(1, MARKED), remoteInstance(1)]
  const alreadyExported = new Set(['10.0.0.1 8080'])
  expect(exported({ local: [instance(1)], remote: both, exported: alreadyExported })).toBe('')
})

function exportsFrom(other: object): ReturnType<typeof selectExports> {
  return selectExports({ local: [instance(1, other)], remote: [], exported: new Set() })
}

test('export lists are equal if all exported fields are equal', () => {
  expect(areSameExports(exportsFrom({}), exportsFrom({ since: millis(5) }))).toBe(true)
  expect(areSameExports(exportsFrom({}), exportsFrom({ healthy: false }))).toBe(false)
})
