import { readFileSync, writeFileSync } from 'node:fs'
import { DASHBOARDS, textOf } from '../../grafana/build.ts'
import { renderApiDescription } from './api-description.ts'
import { withReferenceTables } from './reference-tables.ts'
import { renderServiceFileSchema } from './service-file-schema.ts'

/** A committed file that is derived from other files. */
export interface GeneratedFile {
  /** The path from the project root. */
  readonly path: string
  /** Returns the content that the file must have. */
  readonly render: () => string | Promise<string>
}

export const ROOT: URL = new URL('../../', import.meta.url)

/** The pages of the manual that have generated tables. Their other text is written by hand. */
export const PAGES_WITH_TABLES: readonly string[] = [
  'docs/reference/cli.md',
  'docs/reference/metadata.md',
  'docs/reference/health-checks.md',
  'docs/reference/problems.md',
  'docs/reference/settings.md',
]

/** The files that `npm run generate` writes. A test fails if one of them is stale. */
export const GENERATED_FILES: readonly GeneratedFile[] = [
  { path: 'src/adapters/http/api-description.json', render: renderApiDescription },
  { path: 'docs/reference/service-file.schema.json', render: renderServiceFileSchema },
  ...PAGES_WITH_TABLES.map((path) => ({
    path,
    render: () => withReferenceTables(readFileSync(new URL(path, ROOT), 'utf8')),
  })),
  ...DASHBOARDS.map((dashboard) => ({
    path: `grafana/dashboards/${dashboard.uid}.json`,
    render: () => textOf(dashboard),
  })),
]

if (import.meta.main) {
  const contents = await Promise.all(GENERATED_FILES.map(async ({ render }) => render()))
  for (const [i, { path }] of GENERATED_FILES.entries()) {
    writeFileSync(new URL(path, ROOT), contents[i] ?? '')
  }
}
