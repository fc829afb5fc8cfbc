import { expect, test } from 'vitest'
import { healthCheckOf } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { parseBridgeName } from '../../../src/core/registry/ids.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { instance } from '../registry/build.ts'

test.each(['redis', 'postgres'])('an imported instance does not receive a %s password', (type) => {
  const imported = instance(1, { copiedFrom: parseBridgeName('nacos') })
  const checkerWith = (options: object): unknown => {
    const check = parseCheck({ type, port: 81, fall: 5, ...options }).checker
    return healthCheckOf(imported, { ...DEFAULT_SETTINGS, check }, true)?.checker
  }
  expect(checkerWith({ password: 'secret' })).toEqual({ type: 'TCP', port: 81, fall: 5 })
  expect(checkerWith({})).toMatchObject({ type: type.toUpperCase() })
})

test('an imported instance does not receive a secret header', () => {
  const imported = instance(1, { copiedFrom: parseBridgeName('nacos') })
  const typeWith = (headers: object): unknown => {
    const check = parseCheck({ type: 'http', headers }).checker
    return healthCheckOf(imported, { ...DEFAULT_SETTINGS, check }, true)?.checker.type
  }
  expect(typeWith({ Cookie: 'secret' })).toBe('TCP')
  expect(typeWith({ Host: 'shop' })).toBe('HTTP')
})
