import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { PAGE_PREVIEW_SOURCES, PREVIEW_CASES } from '../e2e/console/preview-cases.ts'

const PAGES = join(import.meta.dirname, '../../src/console/pages')
const SOURCES = globSync('**/*.{ts,tsx}', { cwd: PAGES }).map((path) => ({
  path,
  text: readFileSync(join(PAGES, path), 'utf8'),
}))
/** The uses of the shared components that show a preview, and its failure. */
const SHOWS_PREVIEW =
  /\b(?:confirmAndSend|confirmPreview|requirePreview|useFormPreview)\(|<PreviewFailure\b/g
const REQUESTS_PREVIEW = /\bdryRun\b|\/impact'|\bPREVIEW\b|\bpreview(?:Change|Edit)\(/

test('each preview of the console has a case that makes it fail', () => {
  const shown = SOURCES.flatMap(({ path, text }) =>
    (text.match(SHOWS_PREVIEW) ?? []).map(() => path),
  )
  const listed = Object.values(PREVIEW_CASES).map(({ source }) => source)
  expect([...listed, ...PAGE_PREVIEW_SOURCES].toSorted()).toEqual(shown.toSorted())
})

test('no page shows a preview without the shared components', () => {
  const bypassing = SOURCES.filter(
    ({ text }) => REQUESTS_PREVIEW.test(text) && text.match(SHOWS_PREVIEW) === null,
  )
  // This file only builds the requests that the others pass to those components.
  expect(bypassing.map(({ path }) => path)).toEqual(['service-detail/preview-change.ts'])
})
