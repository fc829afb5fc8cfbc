import { describe, expect, test } from 'vitest'
import { CairnError, ignore } from '../../../src/kernel/errors.ts'
import { instance } from '../../core/registry/build.ts'
import { bridged, MINUTE, ORDERS, pass, SECOND } from '../bridged.ts'
import { toWrite } from '../grants.ts'
import type { TestRegistry } from '../remote-registry.ts'

type InjectFault = (other: TestRegistry) => void

function failLists(reason: CairnError): InjectFault {
  return (other) => void (other.answers = () => Promise.reject(reason))
}

const UNANSWERED: readonly (readonly [string, InjectFault])[] = [
  ['list', failLists(new CairnError('timeout', 'no response was received'))],
  ['write', (other) => void (other.losesAnswers = true)],
]
const REFUSED: readonly (readonly [string, InjectFault])[] = [
  ['list', failLists(new CairnError('permission_denied', 'it may not be read'))],
  ['write', (other) => void (other.refusal = 'it may not be written')],
]

/** Returns a bridge that has exported a local instance. */
async function exporting(): ReturnType<typeof bridged> {
  const built = await bridged({ give: ['*'] })
  void built.member.naming.register(toWrite(ORDERS), instance(7, { kind: 'persistent' }))
  await pass(built, 5 * SECOND)
  return built
}

/**
 * Redirects the bridge to another server. Returns a check for whether the old connection has
 * closed.
 */
function move(other: TestRegistry): () => boolean {
  let hasEnded = false
  void other.move().then(() => (hasEnded = true))
  return () => hasEnded
}

describe('an old connection', () => {
  test.for(UNANSWERED)(
    'stays open until an unanswered %s gets a response',
    async ([, injectFault]) => {
      const built = await exporting()
      injectFault(built.other)
      const hasEnded = move(built.other)
      await pass(built, 10 * SECOND)
      expect(hasEnded()).toBe(false)
      Object.assign(built.other, { answers: () => Promise.resolve(), losesAnswers: false })
      await pass(built, 15 * SECOND)
      expect(hasEnded()).toBe(true)
    },
  )

  test.for(UNANSWERED)('waits at most 30 s for the response to a %s', async ([, injectFault]) => {
    const built = await exporting()
    injectFault(built.other)
    const hasEnded = move(built.other)
    await pass(built, 29 * SECOND)
    expect(hasEnded()).toBe(false)
    await pass(built, 2 * SECOND)
    expect(hasEnded()).toBe(true)
  })

  test.for(REFUSED)('does not wait for a rejected %s', async ([, injectFault]) => {
    const built = await exporting()
    injectFault(built.other)
    const hasEnded = move(built.other)
    await pass(built, 5 * SECOND)
    expect(hasEnded()).toBe(true)
  })
})

test('an unanswered write is retried with backoff', async () => {
  const built = await exporting()
  const { member, other } = built
  other.losesAnswers = true
  const before = other.announced.length
  void member.naming.register(toWrite(ORDERS), instance(8, { kind: 'persistent' }))
  await pass(built, 3 * SECOND)
  expect(other.announced.length - before).toBe(2)
  await pass(built, MINUTE)
  expect(other.announced.length - before).toBe(10)
})

test('a bridge owner reports a completed export only while it is connected', async () => {
  const built = await exporting()
  let given: readonly string[] = []
  built.member.bridges.join({
    isReady: true,
    ownerOf: () => 'a',
    isOwner: () => true,
    hasOwner: () => true,
    isExportComplete: () => false,
    isUnconfigured: () => false,
    update: (own) => void (given = own.given),
    onAnnouncement: ignore,
  })
  await pass(built, 2 * SECOND)
  expect(given).toEqual(['old'])
  built.other.cut()
  await pass(built, 2 * SECOND)
  expect(given).toEqual([])
  built.other.mend()
  await pass(built, 5 * SECOND)
  expect(given).toEqual(['old'])
})
