import { readFileSync } from 'node:fs'

const COMMAND = readFileSync(new URL('../../cairn', import.meta.url), 'utf8')

/** Returns the `--` flags in a command line such as `node FLAGS FILE`. */
export function flagsOf(line: string): readonly string[] {
  return line.match(/(?<= )--\S+/g) ?? []
}

/** The flags that `./cairn` passes to Node. */
export const NODE_FLAGS: readonly string[] = flagsOf(/^exec .+$/m.exec(COMMAND)?.[0] ?? '')
