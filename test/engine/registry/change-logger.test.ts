import { expect, test } from 'vitest'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { ChangeLogger } from '../../../src/engine/registry/change-logger.ts'
import { ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'

const PUT = {
  kind: 'service_put',
  ref: ref('a'),
  settings: DEFAULT_SETTINGS,
  declared: true,
  before: undefined,
} as const

function createLogger(linesMax: number) {
  const clock = new SimClock()
  const log = { events: [] as string[], counted: 0 }
  const logger = new ChangeLogger(
    {
      count: () => void log.counted++,
      event(_level, name, fields) {
        log.events.push(name === 'changes_summarized' ? JSON.stringify(fields) : name)
      },
    },
    clock,
    linesMax,
  )
  return { logger, clock, log }
}

test('changes restored at startup are not logged', () => {
  const { logger, log } = createLogger(0)
  logger.log([PUT, { ...PUT, isRestored: true }])
  expect(log).toEqual({ events: ['service_put'], counted: 2 })
})

test('changes beyond the limit are summarized when their second ends', () => {
  const { logger, clock, log } = createLogger(2)
  logger.log([PUT, PUT, PUT])
  clock.pass(999)
  logger.log([PUT])
  expect(log).toEqual({ events: ['service_put', 'service_put'], counted: 4 })
  clock.pass(1)
  logger.log([PUT])
  clock.pass(5_000)
  expect(log.events.slice(2)).toEqual(['{"service_put":2}', 'service_put'])
})

test('a pending summary is logged at shutdown', () => {
  const { logger, log } = createLogger(1)
  logger.log([PUT, PUT])
  logger[Symbol.dispose]()
  expect(log.events).toEqual(['service_put', '{"service_put":1}'])
})

test('a limit of 0 logs every change', () => {
  const { logger, log } = createLogger(0)
  logger.log(Array.from({ length: 2_000 }, () => PUT))
  expect(log.events).toHaveLength(2_000)
})
