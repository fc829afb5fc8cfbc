import type { ServiceRef } from '../../registry/state.ts'
import { hashName } from './name-hash.ts'

/**
 * A 53-bit hash under which the lookups of a name are recorded. Members exchange and save it, so
 * the hash must never change. Its low word is never 0, which marks a block that is not observed.
 */
export type NameId = number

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
  const low = hashName(inputView, 0, length, 1, 2) || 1
  return joinWords(low, hashName(inputView, 0, length, 3, 4) >>> 11)
}
