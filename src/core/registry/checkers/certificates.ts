import { invalid } from '../../../kernel/errors.ts'

/** Holds a system's whole trust store, or a cloud provider's bundle for all regions. */
const LENGTH_MAX = 262_144
const BEGIN = '-----BEGIN CERTIFICATE-----'
const END = '-----END CERTIFICATE-----'
const BASE64 = /^[A-Za-z\d+/]+={0,2}$/
const DER_SEQUENCE = 0x30

/**
 * Returns the certificates of a CA file as PEM, without the comments that tools write around them.
 * Throws `invalid_argument` with the cause if a check could not use the text.
 */
export function parseCertificates(text: string): string {
  if (text.includes('PRIVATE KEY-----')) throw refusal('contains a private key; remove it')
  const blocks = text.split(BEGIN).slice(1)
  if (blocks.length === 0) {
    throw refusal(`has no line "${BEGIN}"; convert the file with "openssl x509" or "openssl pkcs7"`)
  }
  const certificates = blocks.map((block, index) => {
    const base64 = block.slice(0, Math.max(0, block.indexOf(END))).replaceAll(/\s/g, '')
    if (!isCompleteDer(base64)) throw refusal(`has a damaged certificate (number ${index + 1})`)
    return `${BEGIN}\n${base64.replaceAll(/.{1,64}/g, '$&\n')}${END}\n`
  })
  const pem = certificates.join('')
  if (pem.length > LENGTH_MAX) throw refusal(`has more than ${LENGTH_MAX / 1_024} KiB`)
  // Any change of the stored text counts as a change of the TLS options, so a plain file is kept.
  return text.length <= LENGTH_MAX && isPlain(text) ? text : pem
}

/** Returns true if a text has only certificates, in a layout that OpenSSL reads. */
function isPlain(text: string): boolean {
  let isInside = false
  return text.split(/\r?\n/).every((line) => {
    if (line !== (isInside ? END : BEGIN)) return isInside ? BASE64.test(line) : line === ''
    isInside = !isInside
    return true
  })
}

/** Returns true if the text encodes one DER sequence with exactly the length that it declares. */
function isCompleteDer(base64: string): boolean {
  if (base64.length % 4 !== 0 || !BASE64.test(base64)) return false
  const bytes = atob(base64)
  const first = bytes.charCodeAt(1)
  const lengthBytes = first < 0x80 ? 0 : first - 0x80
  let length = lengthBytes === 0 ? first : 0
  for (let i = 0; i < lengthBytes; i++) length = length * 256 + bytes.charCodeAt(2 + i)
  return bytes.charCodeAt(0) === DER_SEQUENCE && bytes.length === 2 + lengthBytes + length
}

function refusal(problem: string): Error {
  return invalid(`the check option ca ${problem}`)
}
