import { globSync } from 'node:fs'

/** The manual and the files that it links to or tells operators to copy. */
const PATTERNS: readonly string[] = [
  '{README,README.zh-CN,CHANGELOG}.md',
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

/**
 * Returns the documentation files that the packages include, relative to `root`. The paths are
 * sorted to keep the build hash reproducible.
 */
export function listDocumentation(root: string): readonly string[] {
  return globSync(PATTERNS, { cwd: root }).toSorted()
}
