import { readFile } from 'node:fs/promises'
import ssh2, { type IdentityCallback, type KnownPublicKeys, type ParsedKey } from 'ssh2'

/** The `IdentityFile` and `IdentitiesOnly` options of the SSH configuration. */
export interface IdentityOptions {
  readonly files: readonly string[]
  readonly isIdentitiesOnly: boolean
}

/**
 * An SSH agent client that offers the configured keys first, because servers allow few
 * authentication attempts.
 */
export class OrderedKeyAgent extends ssh2.OpenSSHAgent {
  /** Public keys of the configured identity files, in base64. */
  readonly #configured: ReadonlySet<string | undefined>
  readonly #isIdentitiesOnly: boolean

  static async open(
    socket: string,
    { files, isIdentitiesOnly }: IdentityOptions,
  ): Promise<OrderedKeyAgent> {
    return new OrderedKeyAgent(
      socket,
      new Set(await Promise.all(files.map(readPublicKey))),
      isIdentitiesOnly,
    )
  }

  private constructor(
    socket: string,
    configured: ReadonlySet<string | undefined>,
    isIdentitiesOnly: boolean,
  ) {
    super(socket)
    this.#configured = configured
    this.#isIdentitiesOnly = isIdentitiesOnly
  }

  /** Returns the public keys that ssh2 will offer, in base64. An unavailable agent has none. */
  list(): Promise<readonly string[]> {
    return new Promise((resolve) => {
      super.getIdentities((_error, keys) => resolve(this.#order(keys ?? []).map(toBase64)))
    })
  }

  override getIdentities(done: IdentityCallback<ParsedKey>): void {
    super.getIdentities((error, keys) => {
      done(error, keys && this.#order(keys))
    })
  }

  #order(keys: KnownPublicKeys<ParsedKey>): ParsedKey[] {
    const parsed = keys.filter((key): key is ParsedKey => !('pubKey' in key))
    const { first = [], others = [] } = Object.groupBy(parsed, (key) =>
      this.#configured.has(toBase64(key)) ? 'first' : 'others',
    )
    return this.#isIdentitiesOnly ? first : [...first, ...others]
  }
}

function toBase64(key: ParsedKey): string {
  return key.getPublicSSH().toString('base64')
}

/**
 * Returns the base64 public key of an identity file. Like `ssh`, looks in the file itself, which
 * may be a public key or a private key in OpenSSH's format, and in the `.pub` file beside it.
 */
export async function readPublicKey(file: string): Promise<string | undefined> {
  const [own = '', beside = ''] = await Promise.all(
    [file, `${file}.pub`].map((path) => readFile(path, 'utf8').catch(() => '')),
  )
  const line = /^\s*(?:ssh|ecdsa|sk)-\S+\s+(\S+)/
  return line.exec(own)?.[1] ?? line.exec(beside)?.[1] ?? embeddedPublicKey(own)
}

const OPENSSH_MAGIC = 'openssh-key-v1\0'

/** Returns the public key in a private key file of OpenSSH, where it is never encrypted. */
function embeddedPublicKey(text: string): string | undefined {
  const bytes = Buffer.from(text.replaceAll(/^-.*$/gm, ''), 'base64')
  if (bytes.toString('latin1', 0, OPENSSH_MAGIC.length) !== OPENSSH_MAGIC) return undefined
  const skipString = (at: number): number =>
    at + 4 > bytes.length ? bytes.length : at + 4 + bytes.readUInt32BE(at)
  // The cipher name, the KDF name, the KDF options and the number of keys precede the key.
  const start = skipString(skipString(skipString(OPENSSH_MAGIC.length))) + 4
  return bytes.toString('base64', start + 4, skipString(start))
}
