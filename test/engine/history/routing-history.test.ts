import { expect, test } from 'vitest'
import { nameFilterOf } from '../../../src/core/history/name-filter.ts'
import { reconstructAnswers } from '../../../src/core/history/past-answers.ts'
import { readRecords } from '../../../src/core/history/record-reader.ts'
import { serviceAt } from '../../../src/core/history/service-at.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { InstanceRole } from '../../../src/core/registry/roles.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { DrainSchedule } from '../../../src/engine/rules/drain-schedule.ts'
import type { EnginePorts } from '../../../src/engine/ports.ts'
import { Registry } from '../../../src/engine/registry/registry.ts'
import { HistoryWriter } from '../../../src/engine/history/history-writer.ts'
import { classifyChange } from '../../../src/engine/history/recent-change.ts'
import { at } from '../../core/dns/answer/fixture.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { MemoryHistory } from '../memory-history.ts'

const DB = ref('db')
const FIRST = at('10.0.0.1', { metadata: { version: 'v1', token: 'secret' } })
const SECOND = at('10.0.0.2', { metadata: { version: 'v2' } })

class RoutingFixture {
  readonly clock = new SimClock()
  readonly history = new MemoryHistory()
  readonly registry = new Registry({
    isFull: false,
    publish: () => undefined,
    hasNames: () => true,
  })
  readonly writer: HistoryWriter

  constructor() {
    const { history, registry, clock } = this
    this.writer = new HistoryWriter({
      history,
      registry,
      clock,
      now: () => clock.wall(),
      failOpen: true,
    })
    this.put(FIRST)
    this.put(SECOND)
  }

  /** Starts the history, with the current state as its snapshot. */
  record(): void {
    this.registry.onCommit((changes) => {
      for (const change of changes) this.writer.onChange(change, classifyChange(change), undefined)
    })
    this.registry.onRoles((change) => this.writer.onRoles(change.ref))
    this.writer.start()
    this.mark()
  }

  put(after: Instance): void {
    this.registry.commit([{ kind: 'instance_put', ref: DB, after, reason: 'restored' }])
  }

  route(metadata: Record<string, string>): void {
    const settings = { ...DEFAULT_SETTINGS, metadata: new Map(Object.entries(metadata)) }
    this.registry.commit([{ kind: 'service_put', ref: DB, settings, declared: true }])
  }

  roles(first: InstanceRole, second: InstanceRole): void {
    const roles = new Map([
      [FIRST.key, first],
      [SECOND.key, second],
    ])
    this.registry.commitRoles([{ ref: DB, roles }])
  }

  /** Returns the current time, and lets a second pass. */
  mark(): number {
    const now = this.clock.wall()
    this.clock.pass(1000)
    return now
  }

  /** Returns each instance's reason at a past time, in the order of their addresses. */
  reasonsAt(time: number, name?: string): string | undefined {
    const { state, records } = serviceAt(
      this.history.parts,
      nameFilterOf(DB.namespace, DB.group, DB.name),
      time,
    )
    expect(new TextDecoder().decode(records)).not.toContain('secret')
    return reconstructAnswers(state, readRecords(records), name)
      ?.answers.toSorted((a, b) => a.instance.ip.localeCompare(b.instance.ip))
      .map(({ reason }) => reason)
      .join(' ')
  }
}

test('the history reproduces routes, extra names, standbys and splits as they were', () => {
  const fixture = new RoutingFixture()
  fixture.route({ 'dns.route': 'version=v2;*' })
  fixture.record()
  const routed = fixture.mark()
  fixture.route({ 'dns.name.old': 'version=v1', 'dns.split': 'version=v1:100' })
  const split = fixture.mark()
  fixture.route({})
  fixture.put(at('10.0.0.1', { metadata: { 'dns.standby': 'true' } }))
  const standby = fixture.mark()
  expect(fixture.reasonsAt(routed)).toBe('later_step healthy')
  expect(fixture.reasonsAt(routed, 'old')).toBeUndefined()
  expect(fixture.reasonsAt(split)).toBe('healthy zero_share')
  expect(fixture.reasonsAt(split, 'old')).toBe('healthy not_selected')
  expect(fixture.reasonsAt(standby)).toBe('standby healthy')
})

test('the history returns one entry of an address that has two', () => {
  const fixture = new RoutingFixture()
  const declared = instance(1, { kind: 'persistent', port: FIRST.port, cluster: FIRST.cluster })
  fixture.record()
  fixture.put(declared)
  const both = fixture.mark()
  fixture.put({ ...FIRST, healthy: false, down: 'checks' })
  const declaredOnly = fixture.mark()
  expect(fixture.reasonsAt(both)).toBe('healthy duplicate healthy')
  expect(fixture.reasonsAt(declaredOnly)).toBe('healthy check_failed healthy')
})

test('the history follows a failover, including the times without a primary', () => {
  const fixture = new RoutingFixture()
  fixture.record()
  fixture.route({ 'dns.route': 'role=primary' })
  const times = [fixture.mark()]
  fixture.roles('primary', 'replica')
  times.push(fixture.mark())
  fixture.put({ ...FIRST, healthy: false, down: 'checks' })
  times.push(fixture.mark())
  fixture.put(FIRST)
  fixture.roles('superseded', 'primary')
  times.push(fixture.mark())
  expect(times.map((time) => fixture.reasonsAt(time))).toEqual([
    'no_role no_role',
    'healthy not_selected',
    'check_failed not_selected',
    'superseded healthy',
  ])
})

test.each([
  [{ 'dns.route': 'role=primary' }, 0],
  [{ 'dns.route': 'role=primary', 'dns.name.any': '*' }, 60_000],
])('a drain under %j waits %d ms for cached answers', (metadata, waitMs) => {
  const fixture = new RoutingFixture()
  const { clock, registry } = fixture
  fixture.route(metadata)
  using drains = new DrainSchedule({ clock } as unknown as EnginePorts, registry, {
    ttl: 60,
    answers: 0,
  })
  expect(drains.plan(DB, instance(1).key).clearAt - clock.wall()).toBe(waitMs + 3_000)
})
