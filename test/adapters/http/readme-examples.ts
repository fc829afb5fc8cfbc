import { readFileSync } from 'node:fs'

/** The API reference pages, in the order in which their examples run. */
const PAGES = ['nacos-api.md', 'cairn-api.md']

/** A `curl` command in the API reference. Only -X, -d and the URL are parsed. */
export interface Example {
  /** The documented route: the first column of the example's table row, or else its heading. */
  readonly route: string
  readonly method: string
  readonly path: string
  readonly form: string | undefined
}

const CURL =
  /curl (?:-X (?<method>\w+) )?'http:\/\/127\.0\.0\.1:8848(?<path>[^']+)'(?: -d '(?<form>[^']*)')?`?(?: \|)?$/

export const EXAMPLES: readonly Example[] = PAGES.flatMap((page) => readExamples(page))

function readExamples(page: string): readonly Example[] {
  const text = readFileSync(new URL(`../../../docs/reference/${page}`, import.meta.url), 'utf8')
  const examples: Example[] = []
  let heading = ''
  for (const line of text.split('\n')) {
    if (line.startsWith('#')) heading = line
    if (!line.includes('`curl ') && !line.startsWith('    curl ')) continue
    const route = line.startsWith('|') ? (line.split('|')[1] ?? '') : heading
    const { method = 'GET', path = '', form } = CURL.exec(line)?.groups ?? {}
    examples.push({ route, method, path, form })
  }
  return examples
}
