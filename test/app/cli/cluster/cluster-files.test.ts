import {
  chmodSync,
  chownSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { actAsOwnerOf } from '../../../../src/adapters/files/server-user.ts'
import { writeOwnedFile } from '../../../../src/app/owned-files.ts'
import { newTempDir } from '../../../contracts/temp-dir.ts'

const OWNER = 12_345

describe.skipIf(process.getuid?.() !== 0)('root', () => {
  /** Returns a data directory of the server's user, with a link to a directory of `owner`. */
  function linkTo(owner: number): { data: string; target: string } {
    const data = newTempDir()
    const target = newTempDir()
    chownSync(data, OWNER, OWNER)
    chownSync(target, owner, owner)
    symlinkSync(target, join(data, 'link'))
    onTestFinished(actAsOwnerOf(data)[Symbol.dispose])
    return { data, target }
  }

  test("does not follow a link from the server's directory into its own", () => {
    const { data, target } = linkTo(0)
    expect(() => writeOwnedFile(join(data, 'link/x'), 'text', 0o600)).toThrow(
      "root acts as the server's user",
    )
    expect(readdirSync(target)).toEqual([])
  })

  test('follows a link between two directories of the server', () => {
    const { data, target } = linkTo(OWNER)
    writeOwnedFile(join(data, 'link/x'), 'text', 0o640)
    expect(readFileSync(join(target, 'x'), 'utf8')).toBe('text')
    expect(statSync(join(target, 'x'))).toMatchObject({ uid: OWNER, mode: 0o100640 })
  })

  test.each([
    ['keeps', 0o755, OWNER],
    ['ignores', 0o1777, 0],
  ])('%s the owner of an existing file in a directory with the mode %i', (_, mode, uid) => {
    const dir = newTempDir()
    const path = join(dir, 'new-ca.pem')
    chmodSync(dir, mode)
    writeFileSync(path, '')
    chownSync(path, OWNER, OWNER)
    writeOwnedFile(path, 'key', 0o600)
    expect(statSync(path).uid).toBe(uid)
  })
})
