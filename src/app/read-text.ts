import { readFileSync } from 'node:fs'

/** Returns a file's trimmed content, or '' if it cannot be read. */
export function readTextOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return ''
  }
}
