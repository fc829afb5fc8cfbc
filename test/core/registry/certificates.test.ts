import { createSecureContext, rootCertificates } from 'node:tls'
import { expect, test } from 'vitest'
import { parseCertificates } from '../../../src/core/registry/checkers/certificates.ts'

const PEM = `${rootCertificates[0]}\n`

test.each([
  ['a comment and attributes', `# Root\nBag Attributes: <No Attributes>\n${PEM}trailer`],
  ['indentation', PEM.replaceAll(/^/gm, '  ')],
  ['no line breaks', PEM.replaceAll('\n', ' ')],
])('a CA file with %s yields its certificate', (_, text) => {
  const pem = parseCertificates(text)
  expect(pem.replaceAll('\n', '')).toBe(PEM.replaceAll('\n', ''))
  expect(() => createSecureContext({ cert: pem })).not.toThrow()
})

test('a plain file is stored as it is, even with all roots of Node', () => {
  const pem = parseCertificates(`#\n${rootCertificates.join('\n')}`)
  for (const text of [pem.trim(), pem.replaceAll('\n', '\r\n')]) {
    expect(parseCertificates(text)).toBe(text)
  }
})

test.each([
  ['has no line', 'MIIB'],
  ['damaged certificate (number 2)', PEM + PEM.split('\n').toSpliced(3, 1).join('\n')],
  ['damaged certificate (number 1)', PEM.slice(0, -20)],
  ['private key', `${PEM}-----BEGIN EC PRIVATE KEY-----`],
  ['more than 256 KiB', PEM.repeat(500)],
])('the refusal of a CA file says "%s"', (cause, text) => {
  expect(() => parseCertificates(text)).toThrow(cause)
})
