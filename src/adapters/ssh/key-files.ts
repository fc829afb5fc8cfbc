import { readFile } from 'node:fs/promises'
import ssh2, { type ParsedKey } from 'ssh2'

/** Prompts the user for a secret. Resolves to undefined if prompting is not possible. */
export type SecretPrompt = (prompt: string) => Promise<string | undefined>

/** Prefix of a prompt that is repeated after a wrong answer. */
export const RETRY_PREFIX = 'Incorrect, try again. '
const TRIES = 3
/** Key types of FIDO security keys, as they appear in public and private key files. */
const FIDO_KEY_TYPES = ['sk-ssh-ed25519@openssh.com', 'sk-ecdsa-sha2-nistp256@openssh.com']

/** Loads and caches private key files, so that each passphrase is entered once for all servers. */
export class KeyFiles {
  readonly #promptSecret: SecretPrompt
  readonly #keys = new Map<string, Promise<ParsedKey | Error | undefined>>()

  constructor(promptSecret: SecretPrompt) {
    this.#promptSecret = promptSecret
  }

  /**
   * Returns a file's private key, or an Error if it cannot be parsed. Returns undefined if there is
   * no usable key or the user skips it.
   */
  read(file: string): Promise<ParsedKey | Error | undefined> {
    const key = this.#keys.get(file) ?? this.#open(file)
    this.#keys.set(file, key)
    return key
  }

  async #open(file: string): Promise<ParsedKey | Error | undefined> {
    const text = await readOptional(file)
    if (text === undefined) return undefined
    const prompt = `Passphrase for ${file} (leave empty to skip this key)`
    let key = parse(text)
    for (let i = 0; i < TRIES && needsPassphrase(key); i++) {
      const passphrase = await this.#promptSecret(i === 0 ? prompt : `${RETRY_PREFIX}${prompt}`)
      if (passphrase === undefined) return new Error('passphrase required')
      if (passphrase === '') return undefined
      key = parse(text, passphrase)
    }
    // Skip a public key; its private key may be in the agent.
    return key instanceof Error || key.isPrivateKey() ? key : undefined
  }
}

/**
 * Returns true if only the `ssh` program can use a key file: it has a certificate, is a FIDO key,
 * or has a format that ssh2 cannot read, such as PKCS#8.
 */
export async function keyNeedsOpenSsh(file: string): Promise<boolean> {
  const text = await readOptional(file)
  if (text === undefined) return false
  if (isFidoKey(text) || (await readOptional(`${file}-cert.pub`)) !== undefined) return true
  const key = parse(text)
  return key instanceof Error && !needsPassphrase(key)
}

function needsPassphrase(key: ParsedKey | Error): boolean {
  return key instanceof Error && /passphrase/i.test(key.message)
}

/** Returns true for a FIDO key file. The key type is readable even if the key is encrypted. */
function isFidoKey(text: string): boolean {
  const body = Buffer.from(text.replaceAll(/^-.*$/gm, ''), 'base64')
  return FIDO_KEY_TYPES.some((type) => body.includes(type))
}

async function readOptional(file: string): Promise<string | undefined> {
  return await readFile(file, 'utf8').catch(() => undefined)
}

function parse(text: string, passphrase?: string): ParsedKey | Error {
  const parsed: ParsedKey | readonly ParsedKey[] | Error = ssh2.utils.parseKey(text, passphrase)
  if (parsed instanceof Error) return parsed
  const [key] = [parsed].flat()
  return key ?? new Error('no key in the file')
}
