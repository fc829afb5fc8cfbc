import { TYPE } from '../protocol.ts'
import { decodeBase32Hex } from '../rdata/base32hex.ts'
import { latin1 } from '../name.ts'
import { BLOCK, CHAIN, BLOCK_FLAG, BLOCK_KIND } from '../table/layout.ts'
import type { BlockBuilder } from './block-builder.ts'
import type { DraftNode, ZoneDraft } from './zone-draft.ts'

/** NSEC3 hash algorithm 1, SHA-1, the only one defined (RFC 5155 §11). */
const SHA1 = 1
/** Length of the NSEC3 RDATA fields before the salt. */
const SALT_OFFSET = 5

/**
 * Builds the sorted index of a zone's NSEC3 or NSEC records, used for denial-of-existence proofs.
 * Returns false if the zone has neither. Prefers NSEC3, because a zone with both is migrating to
 * it.
 */
export function buildDenialChain(builder: BlockBuilder, draft: ZoneDraft): boolean {
  return buildNsec3Chain(builder, draft) || buildNsecChain(builder, draft)
}

function buildNsec3Chain(builder: BlockBuilder, draft: ZoneDraft): boolean {
  // RFC 5155 §4.1.2: NSEC3PARAM records with non-zero flags must be ignored.
  const params = draft.apexNode?.sets
    .get(TYPE.NSEC3PARAM)
    ?.rdatas.find((rdata) => rdata[0] === SHA1 && rdata[1] === 0)
  if (params === undefined) return false
  const hashes: Uint8Array[] = []
  for (const node of draft.hashed) {
    const hash = hashOf(node)
    if (hash !== undefined && matchesParams(node, params)) hashes.push(hash)
  }
  if (hashes.length === 0) return false
  hashes.sort(compareOctets)
  const salt = params.subarray(SALT_OFFSET)
  writeChainHeader(builder, hashes.length, (params[2] ?? 0) * 256 + (params[3] ?? 0))
  builder.setInt32(CHAIN.SALT_LENGTH, salt.length)
  builder.setBytes(CHAIN.SALT, salt)
  for (const hash of hashes) builder.pushBytes(hash)
  return true
}

function hashOf({ owner }: DraftNode): Uint8Array | undefined {
  const label = owner.subarray(1, 1 + (owner[0] ?? 0))
  const hash = decodeBase32Hex(latin1(label))
  return hash?.length === CHAIN.HASH_BYTES ? hash : undefined
}

/**
 * Returns true if the node's NSEC3 record has the algorithm, iterations and salt of `params`.
 * Ignores the flags, which only mark opt-out.
 */
function matchesParams({ sets }: DraftNode, params: Uint8Array): boolean {
  const [rdata] = sets.get(TYPE.NSEC3)?.rdatas ?? []
  return rdata !== undefined && params.every((octet, i) => i === 1 || rdata[i] === octet)
}

function buildNsecChain(builder: BlockBuilder, draft: ZoneDraft): boolean {
  const names: Uint8Array[] = []
  for (const { sets, flags, owner } of draft.nodes) {
    if (!sets.has(TYPE.NSEC) || flags & BLOCK_FLAG.OCCLUDED) continue
    names.push(reverseLabels(owner, draft.apex.length))
  }
  if (names.length === 0) return false
  names.sort(compareReversed)
  writeChainHeader(builder, names.length, -1)
  const directory = builder.skip(names.length * 4)
  for (const [i, name] of names.entries()) {
    builder.setInt32(directory + i * 4, builder.length)
    builder.pushBytes(Uint8Array.of(name.length))
    builder.pushBytes(name)
  }
  return true
}

function writeChainHeader(builder: BlockBuilder, count: number, iterations: number): void {
  builder.reset(CHAIN.ENTRIES)
  builder.setInt32(BLOCK.KIND, BLOCK_KIND.CHAIN)
  builder.setInt32(CHAIN.COUNT, count)
  builder.setInt32(CHAIN.ITERATIONS, iterations)
}

/** Returns the length-prefixed labels below the apex, from right to left. */
function reverseLabels(owner: Uint8Array, apexLength: number): Uint8Array {
  const length = owner.length - apexLength
  const out = new Uint8Array(length)
  for (let at = 0; at < length;) {
    const label = owner.subarray(at, at + 1 + (owner[at] ?? 0))
    at += label.length
    out.set(label, length - at)
  }
  return out
}

/**
 * Compares two names from `reverseLabels` in DNSSEC canonical order (RFC 4034 §6.1). A name sorts
 * before its subdomains, and a label before any longer label that starts with it.
 */
function compareReversed(a: Uint8Array, b: Uint8Array): number {
  for (let i = 0, j = 0; ;) {
    if (i >= a.length || j >= b.length) return a.length - i - (b.length - j)
    const order = compareOctets(
      a.subarray(i + 1, i + 1 + (a[i] ?? 0)),
      b.subarray(j + 1, j + 1 + (b[j] ?? 0)),
    )
    if (order !== 0) return order
    i += 1 + (a[i] ?? 0)
    j += 1 + (b[j] ?? 0)
  }
}

export function compareOctets(a: Uint8Array, b: Uint8Array): number {
  const common = Math.min(a.length, b.length)
  for (let i = 0; i < common; i++) {
    const difference = (a[i] ?? 0) - (b[i] ?? 0)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}
