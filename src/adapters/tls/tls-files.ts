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

export interface TlsFilesOptions {
  /** The settings section that names the files, for error messages. */
  readonly section: 'dns' | 'grpc' | 'http'
  readonly cert: string
  readonly key: string
  /** If true, only modern cipher suites are allowed. */
  readonly requireTls?: boolean
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Called with each new certificate that is valid. */
  readonly onChange: (identity: TlsIdentity) => void
}

/**
 * Loads a TLS certificate and key from files and reloads them without a restart. A replacement
 * that is invalid, or that clients would reject, is refused, and the previous pair stays in use.
 */
export class TlsFiles {
  readonly #options: TlsFilesOptions
  #identity: TlsIdentity
  #pair: KeyPair
  #lastFingerprint: string
  /**
   * The reason why the last reload rejected the certificate files. Undefined if it did not reject
   * them.
   */
  #refusal: string | undefined
  #timer: NodeJS.Timeout | undefined

  /** Throws `invalid_argument` if the files are unreadable or invalid. */
  constructor(options: TlsFilesOptions) {
    this.#options = options
    this.#lastFingerprint = this.#fingerprint()
    this.#pair = readTlsFiles(options)
    this.#identity = createIdentity(this.#pair, options)
    const message = this.#findDefect(this.#pair, [])
    if (message !== undefined)
      options.telemetry.event('warn', 'tls_certificate_invalid', { message })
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
      if (pair.pem === this.#pair.pem && pair.key === this.#pair.key) return
      const defect = this.#findDefect(pair, [this.#pair.certificates])
      if (defect !== undefined) throw invalid(defect)
      this.#pair = pair
    } catch (error) {
      const message = (this.#refusal = errorMessage(error))
      if (message !== logged) telemetry.event('error', 'tls_certificate_refused', { message })
      return
    }
    this.#identity = createIdentity(this.#pair, this.#options)
    const [{ subject, validTo }] = this.#pair.certificates
    telemetry.event('info', 'tls_certificate_changed', { subject, validTo })
    onChange(this.#identity)
  }

  #findDefect({ pem, certificates, defect }: KeyPair, inUse: readonly Chain[]): string | undefined {
    if (defect !== undefined || pem.includes(FORCE_LINE)) return defect
    const { section, cert } = this.#options
    const chainDefect = findChainDefect(certificates, inUse, new Date())
    return chainDefect && `${section}.tls_cert ${cert}: ${chainDefect}`
  }

  /**
   * Returns a value that changes when a file is replaced, even if its modification time does not.
   */
  #fingerprint(): string {
    return [this.#options.cert, this.#options.key].map(fileFingerprint).join(' ')
  }
}

/** Reads and validates the key pair of a listener. Throws `invalid_argument` if it is unusable. */
export function readTlsFiles({
  section,
  cert,
  key,
}: Pick<TlsFilesOptions, 'section' | 'cert' | 'key'>): KeyPair {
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
