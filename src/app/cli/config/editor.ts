import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ignore } from '../../../kernel/errors.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { readUtf8File } from './files.ts'

/**
 * Opens a config's content in the user's editor, and calls `save` if it has changed. After a
 * failure, the draft stays in a directory that only the user can read.
 */
export async function editContent(
  { dataId, content }: { readonly dataId: string; readonly content: string },
  { writeStderr }: Pick<ClientCommandContext, 'writeStderr'>,
  save: (draft: string) => Promise<unknown>,
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-edit-'))
  // The editor takes the syntax from the end of the name.
  const file = join(directory, `draft-${dataId.replaceAll(/[^\w.-]/g, '_').slice(-100)}`)
  writeFileSync(file, content, { mode: 0o600 })
  try {
    await runEditor(file)
    const draft = readUtf8File(file)
    if (draft === content) writeStderr('no changes\n')
    else await save(draft)
  } catch (error) {
    writeStderr(`your draft is in ${file}\n`)
    throw error
  }
  rmSync(directory, { recursive: true })
}

async function runEditor(file: string): Promise<void> {
  const editor = process.env['VISUAL'] || process.env['EDITOR'] || 'vi'
  // Ctrl+C is meant for the editor.
  process.on('SIGINT', ignore)
  try {
    const child = spawn('sh', ['-c', `${editor} "$1"`, 'sh', file], { stdio: 'inherit' })
    await once(child, 'exit')
    if (child.exitCode !== 0) throw new Error(`the editor ${editor} failed; nothing was published`)
  } finally {
    process.off('SIGINT', ignore)
  }
}
