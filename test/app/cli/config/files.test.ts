import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readZoneText } from '../../../../src/adapters/dns/zone-loader.ts'
import { readUtf8File } from '../../../../src/app/cli/config/files.ts'
import { makeDirectory } from '../../../support/server.ts'

function save(bytes: Buffer): string {
  const path = join(makeDirectory(), 'file')
  writeFileSync(path, bytes)
  return path
}

test('a config in UTF-8 keeps its byte order mark', () => {
  expect(readUtf8File(save(Buffer.from('\uFEFF订单')))).toBe('\uFEFF订单')
})

test('a config in UTF-8 may contain a zero byte', () => {
  expect(readUtf8File(save(Buffer.from('separator=\0')))).toBe('separator=\0')
})

test.each(['\uFEFF{}', '{}'])('a config in UTF-16 is refused with the right advice', (text) => {
  expect(() => readUtf8File(save(Buffer.from(text, 'utf16le')))).toThrow('iconv -f UTF-16')
})

test('a zone file in UTF-16 without a byte order mark is refused with its cause', () => {
  expect(() => readZoneText(save(Buffer.from('$TTL 60', 'utf16le')))).toThrow('as UTF-8')
})
