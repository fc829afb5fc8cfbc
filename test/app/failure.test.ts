import { expect, test, vi } from 'vitest'
import { describeCommandFailure, describeStartFailure } from '../../src/app/cli/exit-codes.ts'
import { PortError } from '../../src/kernel/port-error.ts'
import { resolveSettings } from '../../src/app/settings/read.ts'
import { CairnError } from '../../src/kernel/errors.ts'

const { settings } = resolveSettings(
  { file: undefined, env: {}, flags: [] },
  { name: 'vm1', cores: 2 },
)

function systemError(code: string, syscall: string): Error {
  return Object.assign(new Error(code), { code, syscall })
}

// No process listens on port 1, so no owner is found.
test.each([
  [
    new PortError('http.port', '127.0.0.1', 1, systemError('EADDRINUSE', 'listen')),
    75,
    '127.0.0.1:1 (TCP) is already in use by another process; choose another port with --http.port (http.port)',
  ],
  [
    new PortError('dns.port', '::1', 1, systemError('EADDRINUSE', 'bind')),
    75,
    '[::1]:1 (UDP) is already in use by another process; choose another port with --dns.port (dns.port)',
  ],
  [
    new PortError('dns.port', '127.0.0.1', 53, systemError('EACCES', 'bind')),
    77,
    '127.0.0.1:53 cannot be bound: ports below 1024 need CAP_NET_BIND_SERVICE; grant that capability, or choose another port with --dns.port (dns.port)',
  ],
  [
    new PortError('http.port', '192.0.2.1', 8848, systemError('EADDRNOTAVAIL', 'listen')),
    75,
    '192.0.2.1 is not an address of this host; see --listen (server.listen)',
  ],
  [
    new PortError('http.port', '127.0.0.1', 8848, systemError('EMFILE', 'listen')),
    70,
    '127.0.0.1:8848 cannot be bound: EMFILE (http.port)',
  ],
  [new CairnError('unavailable', 'dns: no'), 75, 'dns: no'],
  [new CairnError('internal', 'a DNS thread exited'), 70, 'a DNS thread exited'],
])('%s ends with %d and one line', (error, exitCode, line) => {
  expect(describeStartFailure(error, settings)).toEqual({ exitCode, text: `cairn: ${line}\n` })
})

test.each([
  ['invalid_argument', 'ENOENT', 75],
  ['invalid_argument', 'EMFILE', 75],
  ['invalid_argument', 'EACCES', 78],
  ['permission_denied', 'ENOSPC', 75],
  ['permission_denied', 'EROFS', 77],
] as const)('a start that fails with %s because of %s ends with %d', (code, errno, exitCode) => {
  const error = new CairnError(code, 'no', { cause: systemError(errno, 'open') })
  expect(describeStartFailure(error, settings).exitCode).toBe(exitCode)
})

test('a file permission error suggests running as root', () => {
  const error = systemError('EACCES', 'open')
  const root = vi.spyOn(process, 'getuid').mockReturnValue(0)
  expect(describeCommandFailure(error).text).not.toContain('root')
  root.mockReturnValue(1_000)
  expect(describeCommandFailure(error)).toEqual({
    exitCode: 77,
    text: expect.stringContaining('; run the command as root\n'),
  })
  root.mockRestore()
})

test('an unexpected error is reported with its stack', () => {
  const { text, exitCode } = describeStartFailure(new TypeError('oops'), settings)
  expect(exitCode).toBe(70)
  expect(text).toMatch(/^cairn: vm1 could not start: TypeError: oops\n +at /)
})
