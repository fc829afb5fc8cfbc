import type { RecentChange } from './recent-change.ts'

/** Capacity of the ring buffer, at about 200 bytes per change. */
const CAPACITY = 10_000

type Names = Pick<RecentChange, 'namespace' | 'group' | 'name'>
type Instance = RecentChange['instance']

/**
 * Ring buffer of recent changes, stored as one array per field. Allocating an object per change
 * would add about 2 µs of garbage collection, half the cost of a registration.
 */
export class ChangeRing {
  readonly #at = new Float64Array(CAPACITY)
  readonly #subjects = columnOf<RecentChange['subject']>('instance')
  readonly #changeTypes = columnOf<RecentChange['what']>('joined')
  readonly #names = columnOf<Names>({ namespace: '', group: '', name: '' })
  /** The instance address of each change. Empty if the change does not concern an instance. */
  readonly #hosts = columnOf<string>('')
  readonly #ports = new Uint16Array(CAPACITY)
  readonly #authors = columnOf<string | undefined>(undefined)
  readonly #edits = columnOf<RecentChange['edits']>(undefined)
  readonly #errors = columnOf<string | undefined>(undefined)
  readonly #unlisted = new Uint8Array(CAPACITY)
  #next = 0

  /** The sequence number of the next change. */
  get next(): number {
    return this.#next
  }

  /** The sequence number of the oldest retained change. */
  get first(): number {
    return Math.max(0, this.#next - CAPACITY)
  }

  add(
    kind: Pick<RecentChange, 'subject' | 'what' | 'at' | 'edits' | 'error' | 'isUnlisted'>,
    names: Names,
    instance: Instance,
    by: string | undefined,
  ): void {
    const slot = this.#next++ % CAPACITY
    this.#at[slot] = kind.at
    this.#subjects[slot] = kind.subject
    this.#changeTypes[slot] = kind.what
    this.#names[slot] = names
    this.#hosts[slot] = instance?.ip ?? ''
    this.#ports[slot] = instance?.port ?? 0
    this.#authors[slot] = by
    this.#edits[slot] = kind.edits
    this.#errors[slot] = kind.error
    this.#unlisted[slot] = kind.isUnlisted === true ? 1 : 0
  }

  /** Returns the change with this sequence number, or undefined if it is not in the buffer. */
  find(number: number): RecentChange | undefined {
    const slot = number % CAPACITY
    const subject = this.#subjects[slot]
    const what = this.#changeTypes[slot]
    const names = this.#names[slot]
    const isRetained = number >= this.first && number < this.#next
    if (!isRetained || subject === undefined || what === undefined || names === undefined)
      return undefined
    const { namespace, group, name } = names
    const [at = 0, ip = '', port = 0] = [this.#at[slot], this.#hosts[slot], this.#ports[slot]]
    const instance = ip === '' ? undefined : { ip, port }
    const by = this.#authors[slot]
    const edits = this.#edits[slot]
    const error = this.#errors[slot]
    const isUnlisted = this.#unlisted[slot] === 1 || undefined
    return { at, subject, what, namespace, group, name, instance, by, edits, error, isUnlisted }
  }
}

function columnOf<T>(empty: T): T[] {
  return Array<T>(CAPACITY).fill(empty)
}
