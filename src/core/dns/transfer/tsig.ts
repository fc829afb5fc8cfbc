import { concat, u16, u32 } from '../../../kernel/bytes.ts'
import { readName } from '../message/read-name.ts'
import { lowerName, nameKey, parseName, sameName } from '../name.ts'
import { CLASS, TYPE } from '../protocol.ts'
import { computeHmac } from '../../../kernel/hash.ts'
import { DEFAULT_HASH, MAC_BYTES, type TsigHash, type TsigSecret } from './tsig-secret.ts'

/** A shared secret for TSIG transaction authentication (RFC 8945). */
export interface TsigKey extends TsigSecret {
  /** The key name in lower-case wire format. */
  readonly name: Uint8Array
}

/** A key from the store, as opposed to one from `dns.tsig_keys`. */
export interface StoredTsigKey extends TsigKey {
  /** The `nameKey` of each zone that the key may transfer. */
  readonly transferZones: readonly string[]
}

export function isStoredKey(key: TsigKey): key is StoredTsigKey {
  return 'transferZones' in key
}

/** Error codes of the TSIG record (RFC 8945 §3). */
export const TSIG_ERROR = { NONE: 0, BADSIG: 16, BADKEY: 17, BADTIME: 18, BADTRUNC: 22 } as const

/** Permitted clock skew in seconds, as recommended by RFC 8945 §10. */
const FUDGE = 300
const ALGORITHM_NAMES = new Map<TsigHash, Uint8Array>()
const HEADER_BYTES = 12
/** The part of a key's name that a pointer may replace. The response then fits in 512 bytes. */
const COMPRESSED_BYTES_MAX = 128
const CLASS_AND_TTL = [...u16(CLASS.ANY), ...u32(0)]

export interface TsigRecord {
  readonly keyName: Uint8Array
  readonly algorithm: Uint8Array
  /** Time of signing in Unix seconds (48 bits). */
  readonly seconds: number
  readonly fudge: number
  readonly mac: Uint8Array
  readonly originalId: number
  readonly error: number
  readonly other: Uint8Array
  /** Offset of the TSIG record in its message. */
  readonly at: number
}

/**
 * Returns the maximum size of a TSIG record for this key, including the six bytes of other data
 * that only BADTIME uses.
 */
export function tsigBytes(keyName: Uint8Array, hash: TsigHash = DEFAULT_HASH): number {
  return keyName.length + 10 + algorithmName(hash).length + 16 + MAC_BYTES[hash] + 6
}

function algorithmName(hash: TsigHash): Uint8Array {
  return ALGORITHM_NAMES.getOrInsertComputed(hash, () => parseName(`hmac-${hash}.`))
}

/**
 * Parses the TSIG record at `at`, which must be the message's last record. Returns undefined if it
 * is malformed.
 */
export function readTsig(message: Uint8Array, at: number): TsigRecord | undefined {
  const view = viewOf(message)
  const owner = readName(message, at)
  if (owner === undefined) return undefined
  const fixed = owner.end
  if (fixed + 10 > message.length) return undefined
  const end = fixed + 10 + view.getUint16(fixed + 8)
  // The record must have class ANY and TTL 0, and end the message (RFC 8945 §4.2, §5.1).
  if (end !== message.length || view.getUint16(fixed + 2) !== CLASS.ANY) return undefined
  if (view.getUint16(fixed) !== TYPE.TSIG || view.getUint32(fixed + 4) !== 0) return undefined
  const algorithm = readName(message, fixed + 10)
  const data = algorithm?.end ?? end
  if (algorithm === undefined || data + 16 > end) return undefined
  // An error response repeats both names in full. Only the key's may be compressed (§4.2).
  const isExpanded = algorithm.name.length !== data - fixed - 10
  if (isExpanded || owner.name.length - (fixed - at) > COMPRESSED_BYTES_MAX) return undefined
  const macBytes = view.getUint16(data + 8)
  const after = data + 10 + macBytes
  if (after + 6 > end || after + 6 + view.getUint16(after + 4) !== end) return undefined
  return {
    keyName: lowerName(owner.name),
    algorithm: lowerName(algorithm.name),
    seconds: view.getUint16(data) * 2 ** 32 + view.getUint32(data + 2),
    fudge: view.getUint16(data + 6),
    mac: message.slice(data + 10, after),
    originalId: view.getUint16(after),
    error: view.getUint16(after + 2),
    other: message.slice(after + 6, end),
    at,
  }
}

/**
 * Verifies a signed request, or the first response to one if `prior` holds the request's MAC.
 * Checks key, signature and time in that order (RFC 8945 §5.2). Returns a `TSIG_ERROR` code.
 */
export function verifyTsig(
  message: Uint8Array,
  tsig: TsigRecord,
  key: TsigKey | undefined,
  now: number,
  prior?: Uint8Array,
): number {
  if (key === undefined || !sameName(key.name, tsig.keyName)) return TSIG_ERROR.BADKEY
  const { hash = DEFAULT_HASH } = key
  if (!sameName(tsig.algorithm, algorithmName(hash))) return TSIG_ERROR.BADKEY
  const expected = computeHmac(hash, key.secret, [
    ...macParts(prior),
    stripTsig(message, tsig),
    encodeVariables(tsig),
  ])
  // A truncated MAC must keep at least half the output and ten octets (RFC 8945 §5.2.2.1).
  if (tsig.mac.length < expected.length / 2 || !isPrefix(tsig.mac, expected))
    return TSIG_ERROR.BADSIG
  if (tsig.mac.length < expected.length) return TSIG_ERROR.BADTRUNC
  return Math.abs(now - tsig.seconds) > tsig.fudge ? TSIG_ERROR.BADTIME : TSIG_ERROR.NONE
}

/** Returns the TSIG key with this name, ignoring case. */
export function findTsigKey(keys: readonly TsigKey[], name: Uint8Array): TsigKey | undefined {
  const target = nameKey(name)
  return keys.find((key) => nameKey(key.name) === target)
}

export interface TsigSignOptions {
  /** Time of signing in Unix seconds. */
  readonly seconds: number
  readonly error?: number
  readonly other?: Uint8Array
}

/**
 * Signs a single message, or each message of a multi-message response in turn (RFC 8945 §5.3.1).
 */
export class TsigSigner {
  readonly #key: TsigKey
  #prior: Uint8Array | undefined
  #isFirst = true

  /** `requestMac` is the MAC of the request being answered, or undefined when signing a request. */
  constructor(key: TsigKey, requestMac: Uint8Array | undefined) {
    this.#key = key
    this.#prior = requestMac
  }

  /** Number of bytes that a message must leave free for its TSIG record. */
  get reserved(): number {
    return tsigBytes(this.#key.name, this.#key.hash)
  }

  /** The MAC of the last signed message. */
  get mac(): Uint8Array {
    return this.#prior ?? new Uint8Array(0)
  }

  /**
   * Returns the TSIG record to append to `message`, whose ARCOUNT must not include that record yet.
   */
  sign(
    message: Uint8Array,
    { seconds, error = 0, other = new Uint8Array(0) }: TsigSignOptions,
  ): Uint8Array {
    const { hash = DEFAULT_HASH } = this.#key
    const fields = {
      keyName: this.#key.name,
      algorithm: algorithmName(hash),
      seconds,
      fudge: FUDGE,
      originalId: viewOf(message).getUint16(0),
      error,
      other,
    }
    // Later messages sign only the timers, because the first one covered the other variables.
    const signed = this.#isFirst ? encodeVariables(fields) : encodeTimers(fields)
    const mac = computeHmac(hash, this.#key.secret, [...macParts(this.#prior), message, signed])
    this.#prior = mac
    this.#isFirst = false
    return encodeTsig({ ...fields, mac })
  }
}

/** Builds an unsigned TSIG record that reports why a request failed verification. */
export function unsignedTsig(request: TsigRecord, error: number): Uint8Array {
  return encodeTsig({ ...request, fudge: FUDGE, mac: new Uint8Array(0), error, other: EMPTY })
}

const EMPTY = new Uint8Array(0)

/** Encodes a Unix time as 48 bits, as used in TSIG timers and the other data of BADTIME. */
export function timeOctets(seconds: number): Uint8Array {
  return concat([u16(Math.floor(seconds / 2 ** 32)), u32(seconds % 2 ** 32)])
}

type TsigFields = Omit<TsigRecord, 'mac' | 'at'>

function encodeTsig(fields: TsigFields & { readonly mac: Uint8Array }): Uint8Array {
  const { keyName, algorithm, mac, originalId, error, other } = fields
  const outcome = [u16(originalId), u16(error), ...withLength(other)]
  const data = concat([algorithm, encodeTimers(fields), ...withLength(mac), ...outcome])
  return concat([keyName, u16(TYPE.TSIG), CLASS_AND_TTL, ...withLength(data)])
}

/** Encodes the TSIG variables that the MAC covers (RFC 8945 §4.3.3). */
function encodeVariables(fields: TsigFields): Uint8Array {
  const { keyName, algorithm, error, other } = fields
  return concat([
    keyName,
    CLASS_AND_TTL,
    algorithm,
    encodeTimers(fields),
    u16(error),
    ...withLength(other),
  ])
}

function encodeTimers({ seconds, fudge }: TsigFields): Uint8Array {
  return concat([timeOctets(seconds), u16(fudge)])
}

/** Prefixes octets with their 16-bit length. */
function withLength(octets: Uint8Array): readonly Uint8Array[] {
  return [Uint8Array.from(u16(octets.length)), octets]
}

/** Returns the previous MAC with its length prefix, as digest input (RFC 8945 §4.3.1). */
function macParts(mac: Uint8Array | undefined): readonly Uint8Array[] {
  return mac === undefined ? [] : withLength(mac)
}

/** Returns the message as it was before signing (RFC 8945 §4.3.2). */
function stripTsig(message: Uint8Array, { at, originalId }: TsigRecord): Uint8Array {
  const copy = message.slice(0, Math.max(at, HEADER_BYTES))
  const view = viewOf(copy)
  view.setUint16(0, originalId)
  view.setUint16(10, view.getUint16(10) - 1)
  return copy
}

/**
 * Returns true if `mac` is a prefix of `expected`. Runs in constant time, so that timing does not
 * reveal how much matched.
 */
function isPrefix(mac: Uint8Array, expected: Uint8Array): boolean {
  let differing = mac.length > expected.length ? 1 : 0
  for (let i = 0; i < expected.length && i < mac.length; i++) {
    differing |= (mac[i] ?? 0) ^ (expected[i] ?? 0)
  }
  return differing === 0
}

function viewOf(octets: Uint8Array): DataView {
  return new DataView(octets.buffer, octets.byteOffset, octets.byteLength)
}
