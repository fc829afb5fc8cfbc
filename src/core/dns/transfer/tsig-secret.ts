/** The algorithms of TSIG keys, and the texts in which settings, the store and BIND hold a key. */
import { invalid } from '../../../kernel/errors.ts'

/** The length of each hash. RFC 8945 §6 forbids the use of MD5. */
export const MAC_BYTES = { sha1: 20, sha224: 28, sha256: 32, sha384: 48, sha512: 64 } as const
export const DEFAULT_HASH = 'sha256'
export type TsigHash = keyof typeof MAC_BYTES

const SECRET_BYTES_MAX = 512
const BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/
/** A quoted text or a comment of named.conf. A secret can contain `//`. */
const QUOTED_OR_COMMENT = /("[^"]*")|(?:#|\/\/).*|\/\*[^]*?\*\//g
const KEY_STATEMENT = /\bkey\s+"?([^\s"{};]+)"?\s*\{([^{}]*)\}/g

export interface TsigSecret {
  /** The key's only algorithm. Undefined means `DEFAULT_HASH`. */
  readonly hash?: TsigHash
  readonly secret: Uint8Array
}

/** Parses `[ALGORITHM:]BASE64`. An error quotes no part of the text. */
export function parseTsigSecret(text: string, bytesMin: number): Required<TsigSecret> {
  const [base64 = '', algorithm = `hmac-${DEFAULT_HASH}`, ...rest] = text.split(':').toReversed()
  const hash = /^hmac-(\w+)\.?$/.exec(algorithm.toLowerCase())?.[1] ?? ''
  if (!isHash(hash) || rest.length > 0) {
    const names = Object.keys(MAC_BYTES).map((name) => `hmac-${name}`)
    const cause = /^hmac-md5/i.test(algorithm) ? 'MD5 is not safe' : 'the algorithm is unknown'
    throw invalid(`${cause}: use a key with one of ${names.join(', ')}`)
  }
  if (!BASE64.test(base64)) throw invalid('the secret is not valid base64')
  const secret = Uint8Array.fromBase64(base64)
  if (secret.length >= bytesMin && secret.length <= SECRET_BYTES_MAX) return { hash, secret }
  throw invalid(
    `the secret has ${secret.length} bytes, but needs ${bytesMin} to ${SECRET_BYTES_MAX}`,
  )
}

export function formatTsigSecret({ hash = DEFAULT_HASH, secret }: TsigSecret): string {
  return (hash === DEFAULT_HASH ? '' : `hmac-${hash}:`) + secret.toBase64()
}

/** Returns the `key` statements of a file of BIND, each with a text for `parseTsigSecret`. */
export function readBindKeys(file: string): readonly Readonly<Record<'name' | 'secret', string>>[] {
  const statements = file.replaceAll(QUOTED_OR_COMMENT, ' $1').matchAll(KEY_STATEMENT)
  return Array.from(statements, ([, name = '', body = '']) => {
    const [, algorithm = ''] = /\balgorithm\s+"?([\w.-]+)/.exec(body) ?? []
    const [, secret = ''] = /\bsecret\s([^;]*)/.exec(body) ?? []
    return { name, secret: `${algorithm}:${secret.replaceAll(/[\s"]/g, '')}` }
  })
}

function isHash(name: string): name is TsigHash {
  return Object.hasOwn(MAC_BYTES, name)
}
