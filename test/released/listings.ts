// listings.ts VERSION COMMAND: rewrites the output in VERSION/listings.txt with a release's build.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, runCairn, TestServer } from '../support/server.ts'
import { parseJsonOutput } from './compare-listings.ts'

/** Masks what differs between runs, hosts and builds, including the widths of columns. */
function maskText(output: string): string {
  return output
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replaceAll(/(?<= {2})\d+ (?:s|min)(?= {2})/g, 'AGE')
    .replaceAll(/\b(?:\d{15,}|[\da-f]{12})\b/g, 'ID')
    .replaceAll(/(?<=formal +|^By +)\S+/gm, 'USER')
    .replaceAll(/(?<=127\.0\.0\.1:)\d+/g, 'PORT')
    .replaceAll(/(?<=password of \S+ )\S+|cairn_[\da-f]{12}_[\w-]+/g, 'SECRET')
    .replaceAll(/^\S+(?= +flushed| +- +UP )/gm, 'HOST')
    .replaceAll(/(?<= UP ).*(?= {2}leader)/g, 'BUILD')
    .replaceAll(/\d+(?= bytes| entries)/g, 'N')
    .replaceAll(/ {2,}/g, '  ')
}

/** Masks a command's output, and puts JSON on one line. */
function normalize(output: string): string {
  const json = parseJsonOutput(output)
  const text = maskText(json === undefined ? output : `${JSON.stringify(json)}\n`)
  return text === '' || text.endsWith('\n') ? text : `${text}[no line end]\n`
}

/** Waits for the time that a drain announces. Until then, listings show `draining`. */
async function waitForCaches(output: string): Promise<void> {
  const [, time] = /expires from DNS caches by (\S+)/.exec(output) ?? []
  if (time === undefined) return
  await eventually(() => {
    if (Date.now() <= Date.parse(time)) throw new Error(`the drain lasts until ${time}`)
  })
}

/**
 * Runs the shell commands of a transcript on an empty server, and returns the new transcript. The
 * output of a command after `+` is not recorded.
 */
export async function replayListings(
  transcript: string,
  command?: string,
  serverCommand: string | undefined = command,
): Promise<string> {
  // As in the transcript, the server has the default grace, so that its backup does not name one.
  await using server = await TestServer.start({ command: serverCommand, hasGrace: true })
  writeFileSync(join(server.folder, 'app.yaml'), 'port: 80\n')
  const env = { CAIRN_SERVER: server.url, CAIRN_CONFIG: '/dev/null' }
  let replayed = ''
  for (const [line, prompt, script] of transcript.matchAll(/^([$+]) (.*)\n/gm)) {
    const wrapper = ['sh', '-c', `alias cairn='"$@"'; exec </dev/null\n${script}`, 'sh']
    const { code, stdout } = await runCairn([], { command, folder: server.folder, env, wrapper })
    replayed += line + (prompt === '$' ? normalize(stdout) : '')
    if (code !== 0) replayed += `[exit ${code}]\n`
    await waitForCaches(stdout)
  }
  return replayed
}

if (import.meta.main) {
  const [version = '', command] = process.argv.slice(2)
  const path = join(import.meta.dirname, version, 'listings.txt')
  writeFileSync(path, await replayListings(readFileSync(path, 'utf8'), command))
}
