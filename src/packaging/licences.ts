import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseRecordJson } from '../kernel/json.ts'

const PACKAGE = /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//

/** Returns the licence texts of all packages to which the given files belong. */
export function licencesOf(root: string, files: readonly string[]): string {
  return packageDirsOf(root, files).map(licenceOf).join('\n')
}

/** Returns the directories of the packages to which the given files belong, sorted. */
export function packageDirsOf(root: string, files: readonly string[]): readonly string[] {
  const dirs = new Set(files.flatMap((file) => PACKAGE.exec(file)?.[1] ?? []))
  return [...dirs].toSorted().map((dir) => join(root, dir))
}

function licenceOf(dir: string): string {
  const manifest = parseRecordJson(readFileSync(join(dir, 'package.json'), 'utf8'))
  const texts = readdirSync(dir)
    .filter((name) => /^(?:licen[cs]e|copying|notice)/i.test(name))
    .map((name) => readFileSync(join(dir, name), 'utf8').trim())
  const { name, version, license = 'see below' } = manifest
  const title = `${String(name)} ${String(version)} (${String(license)})`
  return [title, '='.repeat(title.length), ...texts, ''].join('\n')
}
