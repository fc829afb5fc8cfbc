import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const RELATIVE_LINK = /\[([^\]]+)\]\(([\w./@-]+)(?:#[\w-]+)?\)/g

/** The manual and the files that it links to or tells operators to copy. */
const PATTERNS: readonly string[] = [
  '{README,README.zh-CN,CHANGELOG,CHANGELOG-ARCHIVE}.md',
  'LICENSE',
  '.github/{SECURITY.md,*.png}',
  'docs/**/*.{md,png,json}',
  'grafana/README.md',
  'grafana/alerts/*.yml',
  'grafana/dashboards/*.json',
  'grafana/provisioning/*/*.yaml',
  'src/client/README.md',
  'systemd/{README.md,cairn.toml}',
  'zones/{README.md,*.zone}',
]

/** The pages for contributors, which are of no use without the source code. */
const EXCLUDED: readonly string[] = ['docs/internals/**']

/**
 * Yields the documentation that the packages include, with paths relative to `root`. The paths are
 * sorted to keep the build hash reproducible.
 */
export function* readDocumentation(root: string): Iterable<[path: string, content: Buffer]> {
  const paths = globSync(PATTERNS, { cwd: root, exclude: EXCLUDED }).toSorted()
  for (const path of paths) {
    const content = readFileSync(join(root, path))
    yield [path, path.endsWith('.md') ? withoutDeadLinks(content, path, paths) : content]
  }
}

/** Replaces each link to a file that only the repository has with its text and that file's path. */
function withoutDeadLinks(page: Buffer, path: string, shipped: readonly string[]): Buffer {
  const rewrite = (link: string, text: string, relative: string): string => {
    const target = join(dirname(path), relative)
    const isShipped = shipped.some((file) => file === target || dirname(file) === target)
    return isShipped ? link : `${text} (\`${target}\` in the repository)`
  }
  return Buffer.from(page.toString().replaceAll(RELATIVE_LINK, rewrite))
}
