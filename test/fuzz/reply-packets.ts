/** Generates upstream responses: plausible record sets, of which a third are then damaged. */
import type { ForwardQuestion } from '../../src/core/dns/forward/question.ts'
import { parseName, ROOT } from '../../src/core/dns/name.ts'
import { TYPE } from '../../src/core/dns/protocol.ts'
import type { Rng } from '../../src/kernel/rng.ts'

const QNAME = parseName('q.up.example.')
const OTHERS = 'a.up.example. A.Up.example. b.cdn.net. x.own. up.example. example. net. .'
const NAMES = [QNAME, QNAME, ...OTHERS.split(' ').map((name) => parseName(name))]
const { A, AAAA, CNAME, DNAME, NS, SOA, MX, TXT, SRV, NAPTR, PTR, RRSIG, NSEC, NSEC3, OPT } = TYPE
const TYPES = [A, A, A, AAAA, CNAME, SOA, NS, MX, TXT, SRV, NAPTR, PTR, RRSIG, TYPE.ANY]
const TTLS = [0, 1, 300, 4_000, 100_000, 0x7fff_ffff, 0x8000_0001]

export interface GeneratedReply {
  readonly question: ForwardQuestion
  readonly bytes: Uint8Array
}

export function generateReply(rng: Rng): GeneratedReply {
  return new ReplyGenerator(rng).generate()
}

class ReplyGenerator {
  readonly #rng: Rng
  readonly #out: number[] = []
  /** The offsets of the suffixes that have been written. */
  readonly #suffixes = new Map<string, number>()
  /** The name at which the chain of aliases ends so far. */
  #current = QNAME

  constructor(rng: Rng) {
    this.#rng = rng
  }

  generate(): GeneratedReply {
    const out = this.#out
    const type = this.#pick(TYPES)
    const flags = 0x8100 | (this.#rng.u32() & 0x04a0) | this.#pick([0, 0, 0, 0, 3, 3, 2])
    const counts = [this.#below(7), this.#below(4), this.#below(3)] as const
    for (const value of [1, flags, 1, ...counts]) this.#u16(value)
    this.#name(QNAME)
    this.#u16(type)
    this.#u16(1)
    const questionEnd = out.length
    const answers = [type, type, type, CNAME, CNAME, CNAME, RRSIG, RRSIG, DNAME, this.#pick(TYPES)]
    for (let i = 0; i < counts[0]; i++) this.#record(this.#pick(answers), type, true)
    for (let i = 0; i < counts[1]; i++)
      this.#record(this.#pick([SOA, SOA, NS, NSEC, NSEC3, RRSIG]), type, false)
    for (let i = 0; i < counts[2]; i++) this.#record(this.#pick([OPT, A]), type, false)
    const body = out.length - questionEnd
    for (let left = this.#below(3) === 0 && body > 0 ? 1 + this.#below(3) : 0; left > 0; left--) {
      const at = this.#below(8) > 0 ? questionEnd + this.#below(body) : 6 + this.#below(6)
      out[at] = this.#pick([this.#below(256), this.#below(64), 0xc0, 0])
    }
    if (this.#below(30) === 0) out.length = questionEnd + this.#below(body + 1)
    const isDnssec = this.#below(2) === 0
    const question = { name: QNAME, type, isDnssec, isCheckingDisabled: false }
    return { question, bytes: Uint8Array.from(out) }
  }

  #record(type: number, asked: number, isAnswer: boolean): void {
    const followsChain = isAnswer && type !== DNAME && this.#below(4) > 0
    this.#name(type === OPT ? ROOT : followsChain ? this.#current : this.#pick(NAMES))
    this.#u16(type)
    this.#u16(this.#below(60) > 0 ? 1 : 3)
    this.#u32(type === OPT && this.#below(20) > 0 ? 0 : this.#pick(TTLS))
    this.#u16(0)
    const start = this.#out.length
    this.#data(type, asked)
    this.#out[start - 1] = this.#out.length - start
  }

  #data(type: number, asked: number): void {
    const name = this.#pick(NAMES)
    if (type === A || type === AAAA) return this.#noise(type === A ? 4 : 16)
    if (type === CNAME && this.#below(2) === 0) this.#current = name
    if (type === MX || type === SRV) this.#noise(type === MX ? 2 : 6)
    if (type === NAPTR) this.#out.push(0, 1, 0, 2, 1, 65, 0, 2, 66, 67)
    if (type === RRSIG) {
      this.#u16(this.#pick([asked, CNAME, CNAME, DNAME, SOA, NSEC, NSEC3]))
      this.#out.push(13, this.#below(4))
      this.#noise(14)
    }
    if (type === RRSIG || type === NSEC) this.#out.push(...name)
    const hasName = new Set<number>([CNAME, DNAME, NS, PTR, MX, SRV, NAPTR, SOA]).has(type)
    if (!hasName) return this.#noise(this.#below(9))
    this.#name(name)
    if (type !== SOA) return
    this.#name(this.#pick(NAMES))
    this.#noise(16)
    this.#u32(this.#pick([0, 60, 7_200, 0xffff_ffff]))
  }

  /** Writes a name, and usually compresses it. */
  #name(name: Uint8Array): void {
    for (let at = 0; (name[at] ?? 0) > 0; at += 1 + (name[at] ?? 0)) {
      const suffix = name.subarray(at).join()
      const earlier = this.#suffixes.get(suffix)
      if (earlier !== undefined && this.#below(5) > 0) return this.#u16(0xc000 | earlier)
      this.#suffixes.set(suffix, this.#out.length)
      this.#out.push(...name.subarray(at, at + 1 + (name[at] ?? 0)))
    }
    this.#out.push(0)
  }

  #noise(length: number): void {
    for (let i = 0; i < length; i++) this.#out.push(this.#below(256))
  }

  #u16(value: number): void {
    this.#out.push(value >> 8, value & 255)
  }

  #u32(value: number): void {
    this.#u16(value >>> 16)
    this.#u16(value & 0xffff)
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)] as T
  }

  #below(count: number): number {
    return this.#rng.u32() % count
  }
}
