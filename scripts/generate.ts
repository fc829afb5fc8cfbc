import { writeFileSync } from 'node:fs'
import { DASHBOARDS, textOf } from '../grafana/build.ts'
import { renderApiDescription } from './api-description.ts'

/** A committed file that is derived from other files. */
export interface GeneratedFile {
  /** The path from the project root. */
  readonly path: string
  /** Returns the content that the file must have. */
  readonly render: () => string | Promise<string>
}

export const ROOT: URL = new URL('../', import.meta.url)

/** The files that `npm run generate` writes. A test fails if one of them is stale. */
export const GENERATED_FILES: readonly GeneratedFile[] = [
  { path: 'src/adapters/http/api-description.json', render: renderApiDescription },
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
