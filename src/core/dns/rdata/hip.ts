import { u16 } from '../../../kernel/bytes.ts'
import { formatName } from '../name.ts'
import { algorithm } from './dnssec-fields.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { zoneSyntaxError } from './token-reader.ts'
import { decodeBase64, decodeHex, upperHex } from './binary-fields.ts'
import { joinOctets } from './wire.ts'

/**
 * RDATA of a HIP record (RFC 8005 §5): the host identity tag, the public key and the rendezvous
 * servers.
 */
export const hipIdentity: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields, origin) => {
    const keyAlgorithm = algorithm.parse(fields, origin)
    const tag = decodeHex(fields.take('identity tag').text, 'identity tag')
    if (tag.length > 0xff) throw zoneSyntaxError('identity tag is longer than 255 bytes')
    const key = decodeBase64(fields.take('public key').text, 'public key')
    const servers: Uint8Array[] = []
    while (fields.hasMore) servers.push(fields.name('server', origin))
    return joinOctets([[tag.length], keyAlgorithm, u16(key.length), tag, key, ...servers])
  },
  format: (reader) => {
    const tagLength = reader.u8()
    const keyAlgorithm = reader.u8()
    const keyLength = reader.u16()
    if (tagLength === 0 || keyLength === 0)
      throw zoneSyntaxError('the identity tag or the key is missing')
    const tag = upperHex(reader.take(tagLength))
    const tokens = [keyAlgorithm, tag, reader.take(keyLength).toBase64()]
    while (reader.hasMore) tokens.push(formatName(reader.name()))
    return tokens.join(' ')
  },
}
