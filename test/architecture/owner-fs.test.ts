import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const APP = join(import.meta.dirname, '../../src/app')

test("cluster commands use files only through functions that take their owner's identity", () => {
  // cairn-keepalived.service runs as the server's user, and writes only its runtime directory.
  const files = globSync('{cli/,}cluster/**/*.ts', { cwd: APP }).filter(
    (file) => !file.endsWith('/keepalived.ts'),
  )
  const imported = files.flatMap((file) =>
    [
      ...readFileSync(join(APP, file), 'utf8').matchAll(/import ([^']*) from 'node:fs[^']*'/g),
    ].flatMap(([, names = '']) => names.match(/\w+/g) ?? []),
  )
  expect(new Set(imported)).toEqual(new Set(['closeSync', 'existsSync', 'statSync']))
})
