import { formatTomlString, ok, problem, unwrapRaw, type SettingType } from './value-types.ts'

// An X25519 public key of age is written in Bech32 (BIP 173).
const ALPHABET = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l'
const PATTERN = new RegExp(`^age1[${ALPHABET}]{58}$`)
const GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3]
/** The prefix `age`, as the checksum covers it. */
const PREFIX_VALUES = [3, 3, 3, 0, 1, 7, 5]

/** Verifies the checksum, so that a typing error shows at once and not at the next backup. */
export const AGE_RECIPIENT: SettingType<string> = {
  expects: 'a public key from age-keygen',
  arity: 'one',
  format: formatTomlString,
  parse(raw) {
    const text = unwrapRaw(raw)
    if (typeof text === 'string' && PATTERN.test(text) && hasChecksum(text)) return ok(text)
    // The value is not quoted, because it may be the private key.
    return problem(`expected ${AGE_RECIPIENT.expects}, which begins with age1, without typos`)
  },
}

function hasChecksum(key: string): boolean {
  const values = Array.from(key.slice('age1'.length), (letter) => ALPHABET.indexOf(letter))
  let sum = 1
  for (const value of [...PREFIX_VALUES, ...values]) {
    const terms = GENERATOR.filter((_, bit) => ((sum >> (25 + bit)) & 1) === 1)
    sum = terms.reduce((a, b) => a ^ b, ((sum & 0x1ffffff) << 5) ^ value)
  }
  return sum === 1
}
