import { X509Certificate } from 'node:crypto'
import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { issueCertificate } from '../../../src/adapters/certificates/authority.ts'
import { TlsFiles } from '../../../src/adapters/tls/tls-files.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { BAD_RENEWALS, CA, EXPIRED, GOOD, issue, writeFiles } from '../../support/tls-fixture.ts'

afterEach(() => void vi.useRealTimers())

function open(initial: object, write = (): void => undefined) {
  const folder = newTempDir()
  writeFiles(folder, initial)
  const event = vi.fn()
  const onChange = vi.fn()
  const paths = { cert: join(folder, 'cert'), key: join(folder, 'key') }
  const accepted = { read: () => undefined, write }
  const files = new TlsFiles({
    section: 'http',
    ...paths,
    accepted,
    telemetry: { event },
    onChange,
  })
  return { folder, files, event, onChange }
}

test.each(BAD_RENEWALS)('a reload refuses %s and keeps the old pair', (_title, bad, cause) => {
  const { folder, files, event, onChange } = open(GOOD)
  writeFiles(folder, bad)
  files.reload()
  expect(event.mock.calls).toEqual([
    ['error', 'tls_certificate_refused', { message: expect.stringMatching(cause) }],
  ])
  expect(onChange).not.toHaveBeenCalled()
  expect(files.identity).toMatchObject(GOOD)
})

test('an expired certificate is only a warning at startup, and can be replaced', () => {
  const { folder, files, event } = open(EXPIRED)
  files.reload()
  expect(event.mock.calls).toEqual([['warn', 'tls_certificate_invalid', expect.anything()]])
  writeFiles(folder, GOOD)
  files.reload()
  const expiry = new X509Certificate(GOOD.cert).validToDate.getTime() / 1_000
  expect(files.expiries).toEqual({ 'http.tls_cert': expiry })
})

test('a pair that cannot be saved is used, at a start and on a reload', async () => {
  const { folder, files, event } = open(GOOD, () => {
    throw new Error('ENOSPC')
  })
  expect(event.mock.calls).toEqual([['warn', 'tls_certificate_unsaved', expect.anything()]])
  const renewed = await issue('a')
  writeFiles(folder, renewed)
  files.reload()
  expect(files.identity).toMatchObject(renewed)
})

const issueFor = (hosts: readonly string[], at: number) =>
  issueCertificate(CA, { name: 'a', hosts }, new Date(at))

test('a renewal that loses a name is refused until the certificate in use expires', async () => {
  const old = await issueFor(['a.example', 'b.example'], Date.now() - 86_400_000)
  const renewed = await issueFor(['a.example'], Date.now())
  const { folder, files } = open(old)
  vi.useFakeTimers()
  files.start()
  writeFiles(folder, renewed)
  vi.advanceTimersByTime(5_000)
  expect(files.refusal).toContain('lacks b.example')
  vi.setSystemTime(new X509Certificate(old.cert).validToDate)
  vi.advanceTimersByTime(5_000)
  expect(files.refusal).toBeUndefined()
  expect(files.identity).toMatchObject(renewed)
})

test('files with a byte order mark and CRLF are accepted', () => {
  const [cert, key] = [GOOD.cert, GOOD.key].map((pem) => `\uFEFF${pem.replaceAll('\n', '\r\n')}`)
  expect(open({ cert, key }).event).not.toHaveBeenCalled()
})

test('a refused certificate is logged once, and used when it becomes valid', async () => {
  const future = await issue('a', 1)
  const { folder, files, event } = open(GOOD)
  vi.useFakeTimers()
  files.start()
  writeFiles(folder, future)
  vi.advanceTimersByTime(20_000)
  expect(event).toHaveBeenCalledOnce()
  vi.setSystemTime(new X509Certificate(future.cert).validFromDate)
  vi.advanceTimersByTime(5_000)
  expect(files.identity).toMatchObject(future)
})

test('a path that cannot be examined is refused, not thrown', () => {
  const { folder, files, event } = open(GOOD)
  rmSync(join(folder, 'cert'))
  symlinkSync('cert', join(folder, 'cert'))
  files.reload()
  expect(event.mock.calls).toEqual([
    ['error', 'tls_certificate_refused', { message: expect.stringContaining('ELOOP') }],
  ])
})
