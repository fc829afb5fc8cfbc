import { globSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { BY_REASON } from '../../src/console/foundation/server-error-texts.ts'
import { DIALOG_CASES } from '../e2e/console/dialog-cases.ts'
import { UNSTORED_ROUTES, WRITE_CASES } from '../e2e/console/write-cases.ts'

const read = (file: string): string => readFileSync(file, 'utf8')
const COMPONENTS = globSync('src/console/**/*.tsx').toSorted()

test('every form dialog has a case in the test with two browsers', () => {
  const names = COMPONENTS.flatMap((file) =>
    [...read(file).matchAll(/<FormDialog\b(?:\s+name="([\w-]+)")?/g)].map(
      ([, name]) => name ?? file,
    ),
  )
  expect(names.toSorted()).toEqual(Object.keys(DIALOG_CASES).toSorted())
})

test('every route by which the console writes has a case in the test of failing writes', () => {
  // `api/routes.ts` only declares types. A route that is built from parts matches no case.
  const sources = globSync('src/console/**/*.{ts,tsx}', { exclude: ['src/console/api/routes.ts'] })
  const routes = sources.flatMap((file) =>
    Array.from(
      read(file).matchAll(/['`]((?:POST|PUT|PATCH|DELETE|\$\{[^}]+\}) \/[a-z$][^'`]*)['`]/g),
      ([, route]) => route,
    ),
  )
  const covered = [...Object.values(WRITE_CASES).map(({ sends }) => sends), ...UNSTORED_ROUTES]
  expect(new Set(routes)).toEqual(new Set(covered))
})

test('only dialogs that edit nothing bypass FormDialog', () => {
  expect(COMPONENTS.filter((file) => /<(?:dialog|Modal)\b/.test(read(file)))).toEqual([
    'src/console/components/confirm-dialog.tsx',
    'src/console/components/form-dialog.tsx',
    'src/console/components/modal.tsx',
    'src/console/components/secret-dialog.tsx',
    'src/console/pages/sign-in/sign-in-page.tsx',
    'src/console/shell/shortcut-help.tsx',
  ])
})

test('every translated reason still occurs in the server', () => {
  const server = globSync('src/{core,engine,adapters/http}/**/*.ts').map(read).join('')
  expect(Object.keys(BY_REASON).filter((reason) => !server.includes(`'${reason}'`))).toEqual([])
})
