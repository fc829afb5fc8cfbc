import type { Rng } from '../../../src/kernel/rng.ts'

export interface RandomEdit {
  readonly action: 'add' | 'set' | 'delete'
  readonly name: string
  readonly type: string
  readonly value: string
  readonly ttl: number
  readonly isReverse: boolean
}

/** Draws an edit in `lan.`, in `lab.lan.` with its glue, or of a PTR. The rules may forbid it. */
export function drawEdit(rng: Rng): RandomEdit {
  const pick = <T>(...items: T[]): T => items[rng.u32() % items.length] as T
  const host = `${pick('a', 'b', 'c', 'ns', 'x.y', '*.w')}.${pick('lan.', 'lan.', 'lab.lan.')}`
  const n = rng.u32() % 20
  const [name, type, value] = pick<[string, string, string]>(
    [host, 'A', `10.0.0.${n}`],
    [host, 'A', `10.0.1.${n}`],
    [host, 'AAAA', `fd00::${n}`],
    [host, 'TXT', `text${n}`],
    [`alias${n % 3}.lan.`, 'CNAME', pick('a.lan.', 'b.lan.', 'other.test.')],
    ['lab.lan.', 'NS', pick('ns.lab.lan.', 'a.lab.lan.', 'ns.test.')],
    [`${n}.0.0.10.in-addr.arpa.`, 'PTR', 'own.lan.'],
  )
  const action = pick<RandomEdit['action']>('add', 'set', 'set', 'delete')
  const isReverse = type === 'A' && pick(true, false)
  return { action, name, type, value, ttl: pick(60, 60, 300), isReverse }
}
