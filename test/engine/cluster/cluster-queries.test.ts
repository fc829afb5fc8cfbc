import { expect, test } from 'vitest'
import { MESSAGE_BYTES_MAX } from '../../../src/core/distro/messages.ts'
import { parseMemberName, type MemberName } from '../../../src/core/cluster/ids.ts'
import { ClusterQueries } from '../../../src/engine/cluster/cluster-queries.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import { SimClock } from '../../sim/clock.ts'

type Listener = Parameters<Peers['listen']>[0]

const NAMES = ['a', 'b', 'c'].map(parseMemberName)

/** Builds members with instant delivery. Members in `silent` receive nothing. */
function cluster(silent: ReadonlySet<string> = new Set()) {
  const clock = new SimClock()
  const listeners = new Map<MemberName, Listener>()
  const events: string[] = []
  const telemetry = { event: (_: unknown, name: string) => events.push(name), count: () => {} }
  const members = NAMES.map((self) => {
    const peers: Peers = {
      self,
      others: NAMES.filter((name) => name !== self),
      members: [],
      send: (to, message) => {
        if (message.length > MESSAGE_BYTES_MAX) return false
        if (!silent.has(to)) listeners.get(to)?.(self, message)
        return true
      },
      listen: (take) => {
        listeners.set(self, take)
        return { [Symbol.dispose]: () => undefined }
      },
    }
    const queries = new ClusterQueries(peers, { clock, telemetry })
    queries.handle('who', (question) => `${self} hears ${question}`)
    const others: number[] = []
    queries.listen((_, bytes) => void others.push(bytes.length))
    return { queries, others }
  })
  return { clock, members, hearers: listeners, events }
}

test('all peers reply to a query, and Distro does not receive it', async () => {
  const { members } = cluster()
  const [first] = members
  expect(await first?.queries.query('who', 'is there')).toEqual({
    answers: ['b hears is there', 'c hears is there'],
    silent: [],
  })
  first?.queries.send(parseMemberName('b'), new Uint8Array([1, 2, 3]))
  expect(members.map(({ others }) => others)).toEqual([[], [3], []])
})

test('a reply may be longer than one message', async () => {
  const { members } = cluster()
  const long = `x${'\u{1F600}'.repeat(1_000_000)}`
  members[1]?.queries.handle('all', () => long)
  members[2]?.queries.handle('all', async () => 'short')
  const { answers, silent } = (await members[0]?.queries.query('all', '')) ?? {}
  expect(silent).toEqual([])
  expect(answers?.map((reply) => reply === long || reply)).toEqual([true, 'short'])
})

test('waits at most one second for an unresponsive member', async () => {
  const { clock, members } = cluster(new Set(['c']))
  const pending = members[0]?.queries.query('who', 'is there')
  clock.pass(1_000)
  expect(await pending).toEqual({ answers: ['b hears is there'], silent: ['c'] })
})

test('a malformed query is logged and ignored', () => {
  const { hearers, events } = cluster()
  hearers.get(parseMemberName('b'))?.(parseMemberName('a'), new Uint8Array([10, 1, 200, 1]))
  expect(events).toEqual(['peer_message_invalid'])
})

test('pending queries are bounded per topic and do not block other topics', async () => {
  const { clock, members } = cluster(new Set(['c']))
  const query = async (topic: string) => await members[0]?.queries.query(topic, 'is there')
  const many = Array.from({ length: 100 }, () => query('who'))
  await expect(query('who')).rejects.toThrow('too many queries')
  members[1]?.queries.handle('other', () => 'yes')
  const other = query('other')
  clock.pass(1_000)
  expect(await other).toEqual({ answers: ['yes'], silent: ['c'] })
  expect(await Promise.all(many)).toHaveLength(100)
})
