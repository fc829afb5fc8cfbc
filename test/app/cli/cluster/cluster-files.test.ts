import {
  chownSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { chownTreeToOwner } from '../../../../src/app/owned-files.ts'

const OWNER = 12_345

test.skipIf(process.getuid?.() !== 0)('changing the owner does not follow symlinks', () => {
  const root = mkdtempSync(join(tmpdir(), 'cairn-'))
  const [own, other] = [join(root, 'own'), join(root, 'other')]
  for (const dir of [own, other, join(own, 'member')]) mkdirSync(dir)
  for (const file of [join(own, 'member/db'), join(other, 'secret')]) writeFileSync(file, '')
  symlinkSync(other, join(own, 'folder'))
  symlinkSync(join(other, 'secret'), join(own, 'file'))
  chownSync(own, OWNER, OWNER)
  chownTreeToOwner(own)
  expect(statSync(join(own, 'member/db')).uid).toBe(OWNER)
  expect([other, join(other, 'secret')].map((path) => statSync(path).uid)).toEqual([0, 0])
  rmSync(root, { recursive: true })
})
