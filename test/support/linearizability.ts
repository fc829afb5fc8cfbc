/** What a register must contain for a write to apply. A `value` of undefined means absent. */
export type Condition = 'always' | 'exists' | { readonly value: string | undefined }

/** A write to one register. Omit writes that were refused with a guarantee of no effect. */
export interface Operation {
  readonly key: string
  readonly condition: Condition
  /** The new value. Undefined deletes the register. */
  readonly value: string | undefined
  /**
   * `rejected` means that the condition did not hold. An `unknown` operation may take effect at any
   * time after `start`, also after `end`, or never.
   */
  readonly result: 'applied' | 'rejected' | 'unknown'
  /** If true, the operation takes no effect after an applied write that started after its `end`. */
  readonly isAbandoned?: boolean
  readonly start: number
  readonly end: number
}

export interface Violation {
  readonly key: string
  /** `inconclusive` means that the search reached its limit. */
  readonly verdict: 'not_linearizable' | 'inconclusive'
  /** The operations on the key, by start time. */
  readonly operations: readonly Operation[]
}

interface SearchState {
  /** One bit for each operation that has been placed in the order. */
  readonly placed: bigint
  readonly value: string | undefined
}

const STATES_MAX = 1_000_000

/** Returns a linearizable read as an operation: a compare-and-set that changes nothing. */
export function readOperation(
  key: string,
  value: string | undefined,
  start: number,
  end: number = start,
): Operation {
  return { key, condition: { value }, value, result: 'applied', start, end }
}

export function isRead({ condition, value }: Operation): boolean {
  return typeof condition === 'object' && condition.value === value
}

/**
 * Returns the keys whose operations have no sequential order that respects real time and explains
 * every result. Registers start absent. Linearizability is local, so each key is checked alone.
 * The cost is exponential in a key's concurrent and `unknown` operations: change keys regularly.
 */
export function checkLinearizability(
  history: readonly Operation[],
  statesMax: number = STATES_MAX,
): readonly Violation[] {
  return [...Map.groupBy(history, ({ key }) => key)].flatMap(([key, unsorted]) => {
    const operations = unsorted.toSorted((a, b) => a.start - b.start)
    const verdict = search(operations, statesMax)
    return verdict === 'linearizable' ? [] : [{ key, verdict, operations }]
  })
}

/** Formats a violation with one line for each operation and a summary in the last line. */
export function formatViolation({ key, verdict, operations }: Violation): string {
  const lines = operations.map(({ condition, value, result, start, end }) => {
    const action = value === undefined ? 'delete' : `put ${value}`
    const guard = typeof condition === 'string' ? condition : `if ${condition.value ?? 'absent'}`
    return `  ${start}..${end} ${action} (${guard}): ${result}`
  })
  return [...lines, `history of ${key}: ${verdict}`].join('\n')
}

/** Wing and Gong's depth-first search, visiting each state once. */
function search(
  operations: readonly Operation[],
  statesMax: number,
): Violation['verdict'] | 'linearizable' {
  const all = operations.map((operation, index) => ({ ...operation, bit: 1n << BigInt(index) }))
  // The stack tries the last candidate first, and most orders need no `unknown` operation.
  const candidates = all
    .toReversed()
    .toSorted((a, b) => Number(b.result === 'unknown') - Number(a.result === 'unknown'))
  const writes = all.filter((operation) => operation.result === 'applied' && !isRead(operation))
  const stack: SearchState[] = [{ placed: 0n, value: undefined }]
  const visited = new Set<string>()
  for (let state = stack.pop(); state !== undefined; state = stack.pop()) {
    const { placed, value } = state
    const remaining = candidates.filter(({ bit }) => (placed & bit) === 0n)
    const ends = remaining.filter(({ result }) => result !== 'unknown').map(({ end }) => end)
    if (ends.length === 0) return 'linearizable'
    if (visited.size > statesMax) return 'inconclusive'
    const firstEnd = Math.min(...ends)
    const lastWriteStart = writes.findLast(({ bit }) => (placed & bit) !== 0n)?.start ?? -Infinity
    for (const operation of remaining) {
      if (operation.isAbandoned && operation.end < lastWriteStart) continue
      const applies = operation.result !== 'rejected'
      if (operation.start > firstEnd || holds(operation.condition, value) !== applies) continue
      const next = { placed: placed | operation.bit, value: applies ? operation.value : value }
      // Leaving an `unknown` operation for later is never worse than placing it without effect.
      if (operation.result === 'unknown' && next.value === value) continue
      const id = JSON.stringify([next.placed.toString(32), next.value])
      if (!visited.has(id)) stack.push(next)
      visited.add(id)
    }
  }
  return 'not_linearizable'
}

function holds(condition: Condition, value: string | undefined): boolean {
  if (condition === 'always') return true
  return condition === 'exists' ? value !== undefined : condition.value === value
}
