// listings.ts VERSION COMMAND: rewrites the output in VERSION/listings.txt with a release's build.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runCairn, TestServer } from '../support/server.ts'

/** Masks what differs between runs: times, IDs, the user and the widths of columns. */
function normalize(output: string): string {
  return output
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replaceAll(/(?<= {2})\d+ (?:s|min)(?= {2})/g, 'AGE')
    .replaceAll(/\b(?:\d{15,}|[\da-f]{12})\b/g, 'ID')
    .replaceAll(/(?<=formal +)\S+/g, 'USER')
    .replaceAll(/ {2,}/g, '  ')
}

/**
 * Runs the commands of a transcript on an empty server, and returns the new transcript. The output
 * of a command after `+` is not recorded.
 */
export async function replayListings(transcript: string, command?: string): Promise<string> {
  await using server = await TestServer.start({ command })
  writeFileSync(join(server.folder, 'app.yaml'), 'port: 80\n')
  const options = { command, folder: server.folder, env: { CAIRN_SERVER: server.url } }
  let replayed = ''
  for (const [line, prompt, words = ''] of transcript.matchAll(/^([$+]) cairn (.*)\n/gm)) {
    const { code, stdout } = await runCairn(words.split(' '), options)
    replayed += line + (prompt === '$' ? normalize(stdout) : '') + (code ? `[exit ${code}]\n` : '')
  }
  return replayed
}

if (import.meta.main) {
  const [version = '', command] = process.argv.slice(2)
  const path = join(import.meta.dirname, version, 'listings.txt')
  writeFileSync(path, await replayListings(readFileSync(path, 'utf8'), command))
}
