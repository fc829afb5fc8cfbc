import { expect, test } from 'vitest'
import { isWeakPassword } from '../../../src/core/auth/weak-passwords.ts'

test.each(['password', 'P@ssw0rd!', 'Nacos@2026', '12345678', '1qaz2wsx', 'adminadmin'])(
  '%s is very common',
  (password) => expect(isWeakPassword(password)).toBe(true),
)

test.each(['', 'admin of the seven hills', 'x7Kq-Tw9_bLm42', '840172659304817265'])(
  '"%s" gets no warning',
  (password) => expect(isWeakPassword(password)).toBe(false),
)
