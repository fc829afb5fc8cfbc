/**
 * Decides which due health check starts next. Checks form a tree of namespaces, lanes and services.
 *
 * Siblings take turns (round robin), which shares the rate limit. Turns cannot share the
 * concurrency limit, because a check that hangs keeps its slot until its timeout. A node may
 * therefore fill only a share of the slots that its siblings leave to it (dynamic thresholds, as in
 * the shared buffer of a switch). Busy siblings converge on equal parts, and slots stay free for a
 * sibling that has no running check.
 */

/** The share of the available slots that a namespace, a lane or a service may fill. */
const SHARE = 7 / 8
/** The share of a lane of hanging checks. Their results rarely change anything. */
const HANGING_SHARE = 1 / 2

/** The position of a check in the tree. The two flags select the lane. */
export interface CheckPath {
  readonly namespace: string
  readonly service: string
  readonly reportsRole: boolean
  /** True if the instance is already unhealthy and its previous check was slow. */
  readonly isHanging: boolean
}

interface QueueNode<Check> {
  readonly key: string
  readonly share: number
  readonly parent: QueueNode<Check> | undefined
  readonly children: Map<string, QueueNode<Check>>
  /** The children that have waiting checks, in the order of their turns. */
  readonly turns: QueueNode<Check>[]
  /** The waiting checks of a service, oldest first. Empty in other nodes. */
  readonly checks: Check[]
  running: number
}

/** The due checks that wait for the limits, and the slots that running checks occupy. */
export class CheckQueue<Check> {
  readonly #root = newNode<Check>('', 1, undefined)

  get isEmpty(): boolean {
    return !hasWaiting(this.#root)
  }

  add(path: CheckPath, check: Check): void {
    const service = this.#serviceAt(path)
    const idle = lineageOf(service).filter((node) => !hasWaiting(node))
    for (const node of idle) node.parent?.turns.push(node)
    service.checks.push(check)
  }

  /**
   * Removes and yields the checks that may start, in a fair order. `freeSlots` returns the number
   * of unused slots, or 0 to stop. Call `occupy` for a check before taking the next check.
   */
  *admit(freeSlots: () => number): Iterable<Check> {
    const blocked = new Set<QueueNode<Check>>()
    for (;;) {
      const check = takeFrom(this.#root, freeSlots(), blocked)
      if (check === undefined) return
      yield check
    }
  }

  /** Returns true if a check that skips the queue stays within the shares of its path. */
  hasRoom(path: CheckPath, freeSlots: number): boolean {
    const service = this.#serviceAt(path)
    const nodes = lineageOf(service)
    const room = nodes.slice(0, -1).reduceRight((left, node) => roomOf(node, left), freeSlots)
    for (const node of nodes) removeIfUnused(node)
    return room > 0
  }

  /** Counts a running check. Returns the function that frees its slot. */
  occupy(path: CheckPath): () => void {
    const nodes = lineageOf(this.#serviceAt(path))
    for (const node of nodes) node.running++
    return () => {
      for (const node of nodes) {
        node.running--
        removeIfUnused(node)
      }
    }
  }

  /** Yields the oldest waiting check of each service in each lane. */
  *oldest(): Iterable<Check> {
    for (const namespace of this.#root.turns) {
      for (const lane of namespace.turns) {
        for (const service of lane.turns) yield* service.checks.slice(0, 1)
      }
    }
  }

  #serviceAt({ namespace, service, reportsRole, isHanging }: CheckPath): QueueNode<Check> {
    const lanes = childOf(this.#root, namespace, SHARE)
    const lane = childOf(lanes, `${reportsRole} ${isHanging}`, isHanging ? HANGING_SHARE : SHARE)
    return childOf(lane, service, SHARE)
  }
}

/** Removes and returns the next check below a node that has `room` for further slots. */
function takeFrom<Check>(
  node: QueueNode<Check>,
  room: number,
  blocked: Set<QueueNode<Check>>,
): Check | undefined {
  if (room <= 0) return undefined
  if (node.checks.length > 0) return node.checks.shift()
  for (let left = node.turns.length; left > 0; left--) {
    const child = node.turns.shift()
    if (child === undefined) break
    const check = blocked.has(child) ? undefined : takeFrom(child, roomOf(child, room), blocked)
    if (hasWaiting(child)) node.turns.push(child)
    else removeIfUnused(child)
    if (check !== undefined) return check
    blocked.add(child)
  }
  return undefined
}

/** Returns how many further slots a node may fill, given the room of its parent. */
function roomOf({ share, running }: QueueNode<unknown>, parentRoom: number): number {
  return share * (parentRoom + running) - running
}

function hasWaiting({ turns, checks }: QueueNode<unknown>): boolean {
  return turns.length > 0 || checks.length > 0
}

function removeIfUnused(node: QueueNode<unknown>): void {
  if (node.running === 0 && !hasWaiting(node)) node.parent?.children.delete(node.key)
}

/** Returns a node and its ancestors, ending with the root. */
function lineageOf<Check>(node: QueueNode<Check>): readonly QueueNode<Check>[] {
  return node.parent === undefined ? [node] : [node, ...lineageOf(node.parent)]
}

function childOf<Check>(parent: QueueNode<Check>, key: string, share: number): QueueNode<Check> {
  const child = parent.children.get(key) ?? newNode(key, share, parent)
  parent.children.set(key, child)
  return child
}

function newNode<Check>(
  key: string,
  share: number,
  parent: QueueNode<Check> | undefined,
): QueueNode<Check> {
  return { key, share, parent, children: new Map(), turns: [], checks: [], running: 0 }
}
