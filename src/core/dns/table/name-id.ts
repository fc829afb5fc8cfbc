import type { ServiceRef } from '../../registry/state.ts'
import { hashName } from './name-hash.ts'

/**
 * A 53-bit hash under which the lookups of a name are recorded. Members exchange and save it, so
 * the hash must never change. Its low word is never 0, because 0 in a block of the zone table means
 * that lookups of that name are not recorded.
 */
export type NameId = number

/**
 * `hashName` gives 32 bits, so an ID takes two hashes with different keys. The keys are arbitrary,
 * but public and fixed, because every member and every release must compute the same ID.
 */
const LOW_KEY = [1, 2] as const
const HIGH_KEY = [3, 4] as const
/** A JavaScript number holds 53 bits exactly, which leaves 21 of the second hash's 32. */
const HIGH_BITS_DROPPED = 11
const WORD = 2 ** 32
const UTF8 = new TextEncoder()
const input = new Uint8Array(8_192)
const inputView = new DataView(input.buffer)

/**
 * Returns the ID of a service, or of its extra name `label`. A name keeps its ID when it turns from
 * a service into an extra name, as in a rename.
 */
export function serviceNameId({ namespace, group, name }: ServiceRef, label?: string): NameId {
  return hashInput(UTF8.encodeInto(`\0${namespace}\0${group}\0${label ?? name}`, input).written)
}

/** Returns the ID of a lower-case wire name that has stored records, or records in a zone file. */
export function recordNameId(name: Uint8Array): NameId {
  input.set(name)
  return hashInput(name.length)
}

/** Returns the ID under which the time is kept at which a name began to exist. */
export function arrivalIdOf(id: NameId): NameId {
  return joinWords(~lowWordOf(id) || 1, highWordOf(id))
}

export function lowWordOf(id: NameId): number {
  return id | 0
}

export function highWordOf(id: NameId): number {
  return Math.floor(id / WORD)
}

export function joinWords(low: number, high: number): NameId {
  return high * WORD + (low >>> 0)
}

function hashInput(length: number): NameId {
  const low = hashName(inputView, 0, length, ...LOW_KEY) || 1
  return joinWords(low, hashName(inputView, 0, length, ...HIGH_KEY) >>> HIGH_BITS_DROPPED)
}
