import { CairnError } from '../../kernel/errors.ts'
import { printJson, printRows, type Row } from '../config/print.ts'

export type Outcome = 'created' | 'changed' | 'same' | 'refused'

interface Refusal {
  readonly what: string
  readonly why: string
}

/** A service with instances that come with their clients. */
interface Left extends Row {
  readonly service: string
  readonly instances: number
}

const KINDS = [
  'namespaces',
  'configs',
  'services',
  'clusters',
  'instances',
  'users',
  'roles',
  'permissions',
] as const
export type Kind = (typeof KINDS)[number]

/** What came of each thing. */
export class Report {
  readonly #counts = new Map<Kind, Record<Outcome, number>>()
  readonly #refused: Refusal[] = []
  readonly #left: Left[] = []

  add(kind: Kind, outcome: Outcome): void {
    const counts = this.#counts.get(kind) ?? { created: 0, changed: 0, same: 0, refused: 0 }
    counts[outcome]++
    this.#counts.set(kind, counts)
  }

  refuse(kind: Kind, name: string, why: string): void {
    this.add(kind, 'refused')
    this.#refused.push({ what: `${kind.slice(0, -1)} ${name}`, why: why.trim() })
  }

  leave(service: string, instances: number): void {
    this.#left.push({ service, instances })
  }

  /** One that is refused does not stop the others; a server that is gone does. */
  async attempt(kind: Kind, name: string, work: () => Promise<void>): Promise<void> {
    try {
      await work()
    } catch (error) {
      const isRefusal = error instanceof CairnError && error.code !== 'unavailable'
      if (!isRefusal) throw error
      this.refuse(kind, name, error.message)
    }
  }

  get isWhole(): boolean {
    return this.#refused.length === 0
  }

  print(isJson: boolean): string {
    const rows = KINDS.flatMap((kind) => {
      const counts = this.#counts.get(kind)
      return counts === undefined ? [] : [{ what: kind, ...counts }]
    })
    const living = this.#left.toSorted((a, b) => (a.service < b.service ? -1 : 1))
    if (isJson) {
      const all = { imported: rows, refused: this.#refused, left: living }
      return printJson(all)
    }
    const reasons = this.#refused.map(({ what, why }) => ({ refused: what, why }))
    const refused = this.isWhole ? '' : `\n${printRows(reasons, 'table')}`
    const left = living.length === 0 ? '' : `\n${LEFT}\n${printRows(living, 'table')}`
    return (rows.length === 0 ? 'nothing to import\n' : printRows(rows, 'table')) + refused + left
  }
}

const LEFT = 'Not copied, because clients register them when they move to this server:'
