import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { systemErrorCode, invalid, errorMessage } from '../../kernel/errors.ts'
import type { Telemetry } from '../../engine/ports.ts'
import {
  chainExpiryTime,
  readKeyPair,
  type CertificateExpiries,
  type KeyPair,
} from './pem-files.ts'
import { findChainDefect, FORCE_LINE, type Chain } from './judge-chain.ts'
import type { TlsIdentity } from './server-options.ts'
import { MODERN_CIPHERS } from './required-tls.ts'

/**
 * Polling interval for certificate files. They are not watched, because renewal replaces the files
 * or their directory.
 */
const POLL_MS = 5_000
const TICKET_KEY_BYTES = 48

/** The files of a listener's certificate. */
export interface TlsPaths {
  /** The settings section that names the files, for error messages. */
  readonly section: 'dns' | 'grpc' | 'http'
  readonly cert: string
  readonly key: string
}

/** Keeps the pair that a listener uses from one start to the next. */
export interface AcceptedPairStore {
  /** Returns the pair that was last accepted from the listener's files, if there is one. */
  read(): KeyPair | undefined
  /** Throws if the pair cannot be stored. */
  write(pair: KeyPair): void
}

export interface TlsFilesOptions extends TlsPaths {
  readonly accepted: AcceptedPairStore
  /** If true, only modern cipher suites are allowed. */
  readonly requireTls?: boolean
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Called with each new certificate that is valid. */
  readonly onChange: (identity: TlsIdentity) => void
}

/**
 * Loads a TLS certificate and key from files and reloads them without a restart. A replacement
 * that is invalid, or that clients would reject, is refused, and the previous pair stays in use.
 * A start judges the files in the same way, against the pair that the last run has accepted.
 */
export class TlsFiles {
  readonly #options: TlsFilesOptions
  #identity: TlsIdentity
  #pair: KeyPair
  #lastFingerprint: string
  /**
   * The reason why the start or the last reload rejected the certificate files. Undefined if it did
   * not reject them.
   */
  #refusal: string | undefined
  #timer: NodeJS.Timeout | undefined

  /** Throws `invalid_argument` if the files are unreadable or invalid. */
  constructor(options: TlsFilesOptions) {
    this.#options = options
    this.#lastFingerprint = this.#fingerprint()
    const { accepted, telemetry } = options
    const saved = accepted.read()
    const { pair, refusal, warning } = chooseStartPair(options, saved)
    this.#pair = pair
    this.#refusal = refusal
    this.#identity = createIdentity(pair, options)
    if (pair !== saved) this.#save()
    if (refusal !== undefined)
      telemetry.event('error', 'tls_certificate_refused', { message: refusal })
    if (warning !== undefined)
      telemetry.event('warn', 'tls_certificate_invalid', { message: warning })
  }

  get expiries(): CertificateExpiries {
    return { [`${this.#options.section}.tls_cert`]: chainExpiryTime(this.#pair) }
  }

  /** Why the files on disk are not in use. Undefined if they are in use. */
  get refusal(): string | undefined {
    return this.#refusal
  }

  get identity(): TlsIdentity {
    return this.#identity
  }

  /** Starts polling the files for changes. */
  start(): void {
    this.#timer = setInterval(() => {
      if (this.#fingerprint() !== this.#lastFingerprint) this.reload()
      // Rejected files can become usable without a write: by chmod, or when their validity begins.
      else if (this.#refusal !== undefined) this.#load()
    }, POLL_MS)
    this.#timer.unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  reload(): void {
    this.#lastFingerprint = this.#fingerprint()
    this.#refusal = undefined
    this.#load()
  }

  #load(): void {
    const { telemetry, onChange } = this.#options
    const logged = this.#refusal
    this.#refusal = undefined
    try {
      const pair = readTlsFiles(this.#options)
      if (isSamePair(pair, this.#pair)) return
      const defect = findDefect(this.#options, pair, [this.#pair.certificates])
      if (defect !== undefined) throw invalid(defect)
      this.#pair = pair
    } catch (error) {
      const message = (this.#refusal = errorMessage(error))
      if (message !== logged) telemetry.event('error', 'tls_certificate_refused', { message })
      return
    }
    this.#save()
    this.#identity = createIdentity(this.#pair, this.#options)
    const [{ subject, validTo }] = this.#pair.certificates
    telemetry.event('info', 'tls_certificate_changed', { subject, validTo })
    onChange(this.#identity)
  }

  /** A full disk must hold back neither a start nor a renewal. */
  #save(): void {
    const { accepted, section, telemetry } = this.#options
    try {
      accepted.write(this.#pair)
    } catch (error) {
      const message = `${section}.tls_cert: ${errorMessage(error)}`
      telemetry.event('warn', 'tls_certificate_unsaved', { message })
    }
  }

  /**
   * Returns a value that changes when a file is replaced, even if its modification time does not.
   */
  #fingerprint(): string {
    return [this.#options.cert, this.#options.key].map(fileFingerprint).join(' ')
  }
}

interface StartPair {
  /** The pair to serve. */
  readonly pair: KeyPair
  /** Why the saved pair is served instead of the files. */
  readonly refusal?: string
  /** What is wrong with the files, which are served for lack of anything else. */
  readonly warning?: string | undefined
}

/**
 * Chooses between a listener's files and the pair that was `saved` from them earlier. Throws
 * `invalid_argument` if the files are unusable.
 */
export function chooseStartPair(paths: TlsPaths, saved: KeyPair | undefined): StartPair {
  const pair = readTlsFiles(paths)
  if (saved === undefined) return { pair, warning: findDefect(paths, pair, []) }
  if (isSamePair(pair, saved)) return { pair: saved, warning: findDefect(paths, pair, []) }
  const refusal = findDefect(paths, pair, [saved.certificates])
  return refusal === undefined ? { pair } : { pair: saved, refusal }
}

function findDefect(
  { section, cert }: TlsPaths,
  { pem, certificates, defect }: KeyPair,
  inUse: readonly Chain[],
): string | undefined {
  if (defect !== undefined || pem.includes(FORCE_LINE)) return defect
  const chainDefect = findChainDefect(certificates, inUse, new Date())
  return chainDefect && `${section}.tls_cert ${cert}: ${chainDefect}`
}

function isSamePair(one: KeyPair, other: KeyPair): boolean {
  return one.pem === other.pem && one.key === other.key
}

/** Reads and validates the key pair of a listener. Throws `invalid_argument` if it is unusable. */
function readTlsFiles({ section, cert, key }: TlsPaths): KeyPair {
  return readKeyPair(
    { setting: `${section}.tls_cert`, path: cert },
    { setting: `${section}.tls_key`, path: key },
  )
}

function createIdentity({ pem, key }: KeyPair, { requireTls }: TlsFilesOptions): TlsIdentity {
  const ciphers = requireTls === true ? MODERN_CIPHERS : undefined
  return { cert: pem, key, ciphers, ticketKeys: Uint8Array.from(randomBytes(TICKET_KEY_BYTES)) }
}

function fileFingerprint(path: string): string {
  try {
    const { ino, size, mtimeMs } = statSync(path)
    return `${ino}:${size}:${mtimeMs}`
  } catch (error) {
    return systemErrorCode(error)
  }
}
