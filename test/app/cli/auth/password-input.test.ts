import { Readable } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readPassword } from '../../../../src/app/cli/auth/password.ts'

function readFrom(bytes: Buffer): Promise<string> {
  const stdin = Readable.from([bytes]) as unknown as typeof process.stdin
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin)
  onTestFinished(() => spy.mockRestore())
  return readPassword('Password')
}

test('a password is read without its byte order mark and line ending', async () => {
  expect(await readFrom(Buffer.from('\uFEFFgrün 中\r\n'))).toBe('grün 中')
})

test.each([
  ['UTF-16', Buffer.from('\uFEFFsecret\r\n', 'utf16le')],
  ['UTF-16 without a byte order mark', Buffer.from('secret\r\n', 'utf16le')],
  ['Latin-1', Buffer.from('grün\n', 'latin1')],
])('a password in %s is rejected', async (_name, bytes) => {
  await expect(readFrom(bytes)).rejects.toThrow('the password is not UTF-8 text')
})
