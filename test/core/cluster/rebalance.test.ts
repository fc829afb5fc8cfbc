import { expect, test } from 'vitest'
import { RebalancePlanner } from '../../../src/core/cluster/rebalance.ts'

const ROUND_MS = 5_000

interface Client {
  member: string
  since: number
  moves: number
  /** Returns the member at which the client arrives when it is sent to `target`. */
  readonly follow: (target: string, from: string) => string
}

const LISTS_ALL: Client['follow'] = (target) => target
const ONE_ADDRESS: Client['follow'] = (_target, from) => from
const LACKS_B: Client['follow'] = (_target, from) => (from === 'a' ? 'c' : 'a')

class Fleet {
  readonly clients: Client[] = []
  readonly starts = new Map<string, number>()
  isSettled = true
  busy = ''
  readonly #planners: ReadonlyMap<string, RebalancePlanner>
  #now = 0

  constructor(counts: readonly number[], follow: (index: number) => Client['follow']) {
    const names = counts.map((_, index) => 'abcde'.charAt(index))
    this.#planners = new Map(names.map((name) => [name, new RebalancePlanner(name)]))
    for (const [index, name] of names.entries()) this.connect(name, counts[index] ?? 0, follow)
  }

  get counts(): readonly number[] {
    const count = (name: string): number =>
      this.clients.filter(({ member }) => member === name).length
    return [...this.#planners.keys()].map(count)
  }

  get moves(): readonly number[] {
    return this.clients.map(({ moves }) => moves).filter((moves) => moves > 0)
  }

  connect(member: string, count: number, follow: (index: number) => Client['follow']): void {
    for (let index = 0; index < count; index++) {
      this.clients.push({ member, since: this.#now, moves: 0, follow: follow(index) })
    }
  }

  run(seconds: number): void {
    for (const end = this.#now + seconds * 1_000; this.#now < end;) {
      this.#now += ROUND_MS
      const { counts, isSettled } = this
      const loads = [...this.#planners.keys()].map((name, index) => {
        const isBusy = name === this.busy
        return {
          name,
          isBusy,
          start: this.starts.get(name) ?? 0,
          clients: counts[index] ?? 0,
          isSettled,
        }
      })
      for (const [name, planner] of this.#planners) {
        const { targets = [], connectedBy = 0 } = planner.plan(loads, this.#now) ?? {}
        const movable = this.clients.filter(
          ({ member, since }) => member === name && since <= connectedBy,
        )
        const moved = movable.slice(0, targets.length)
        for (const [index, client] of moved.entries()) {
          client.member = client.follow(targets[index] ?? '', name)
          client.since = this.#now + 100
          client.moves++
        }
        planner.recordMoves(moved.length)
      }
    }
  }
}

function expectBalanced({ counts, clients }: Fleet): void {
  const share = clients.length / counts.length
  for (const count of counts) expect(Math.abs(count - share)).toBeLessThanOrEqual(0.2 * share)
}

test.each([
  [[200, 0, 400]],
  [[300, 300, 0]],
  [[600, 0, 0]],
  [[3, 0, 3]],
  [[40, 0]],
  [[500, 0, 0, 0, 0]],
])('%j connections are balanced within four minutes, and each moves at most once', (counts) => {
  const fleet = new Fleet(counts, () => LISTS_ALL)
  fleet.run(240)
  expectBalanced(fleet)
  fleet.run(600)
  expect(new Set(fleet.moves)).toEqual(new Set([1]))
})

test.each([[[210, 180, 210]], [[1, 1, 0]], [[0, 0, 0]], [[7]]])('%j connections stay', (counts) => {
  const fleet = new Fleet(counts, () => LISTS_ALL)
  fleet.run(600)
  expect(fleet.moves).toEqual([])
})

test.each([
  ['have one address', ONE_ADDRESS],
  ['do not list the empty member', LACKS_B],
])('of clients that %s, a few move once and the rest never', (_, follow) => {
  const fleet = new Fleet([300, 0, 300], () => follow)
  fleet.run(1_800)
  expect(new Set(fleet.moves)).toEqual(new Set([1]))
  expect(fleet.moves.length).toBeLessThanOrEqual(60)
})

test('clients that cannot move do not keep the others from moving', () => {
  const fleet = new Fleet([300, 0, 300], (index) => (index % 2 === 0 ? ONE_ADDRESS : LISTS_ALL))
  fleet.run(240)
  expectBalanced(fleet)
})

test('after giving up, a member moves clients again when many new ones have connected', () => {
  const fleet = new Fleet([20, 0, 0], () => ONE_ADDRESS)
  fleet.run(600)
  fleet.connect('a', 280, () => LISTS_ALL)
  fleet.run(240)
  expectBalanced(fleet)
})

test('a busy member gives clients away, but is sent none', () => {
  const fleet = new Fleet([600, 0], () => LISTS_ALL)
  fleet.busy = 'b'
  fleet.run(240)
  expect(fleet.moves).toEqual([])
  fleet.busy = 'a'
  fleet.run(240)
  expectBalanced(fleet)
})

test('no client moves while members restart or instances wait for their clients', () => {
  const fleet = new Fleet([300, 0, 300], () => LISTS_ALL)
  for (const name of ['a', 'b', 'c']) {
    fleet.starts.set(name, 1)
    fleet.run(25)
  }
  fleet.isSettled = false
  fleet.run(600)
  expect(fleet.moves).toEqual([])
})
