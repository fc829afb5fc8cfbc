import { randomBytes } from 'node:crypto'
import { createInterface } from 'node:readline/promises'
import { Writable } from 'node:stream'
import { newPassword } from '../../../core/auth/api-keys.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { isGarbled } from '../../settings/utf8-check.ts'

export function randomPassword(): string {
  return newPassword(randomBytes)
}

/**
 * Prompts for a password twice without echo, or reads the first line of standard input if it is not
 * a terminal. Returns '' if none is entered.
 */
export async function readPassword(prompt: string): Promise<string> {
  if (!process.stdin.isTTY) {
    using lines = createInterface({ input: process.stdin })
    for await (const line of lines) return checkEncoding(line.replace(/^\uFEFF/, ''))
    return ''
  }
  const first = await promptHidden(`${prompt} (leave empty to generate one): `)
  if (first !== '' && (await promptHidden('Repeat the password: ')) !== first) {
    throw invalid('the passwords do not match')
  }
  return checkEncoding(first)
}

/** Rejects a password that would be stored garbled, so that nobody could sign in with it. */
function checkEncoding(password: string): string {
  if (!isGarbled(password)) return password
  throw invalid('the password is not UTF-8 text: convert it, for example with `iconv -f UTF-16`')
}

export async function readOldPassword(name: string): Promise<string> {
  if (process.stdin.isTTY) return promptHidden(`Current password for ${name}: `)
  const rule = 'only an administrator can set a password without entering the current one'
  throw new CairnError('permission_denied', `${rule}. Use a terminal or the web console`)
}

/** Prompts at the terminal and reads one line without echoing it. */
export async function promptHidden(text: string): Promise<string> {
  const nullOutput = new Writable({ write: (_chunk, _encoding, done) => done() })
  using lines = createInterface({ input: process.stdin, output: nullOutput, terminal: true })
  process.stderr.write(text)
  const controller = new AbortController()
  lines.once('SIGINT', () => controller.abort())
  return await lines.question('', { signal: controller.signal }).finally(() => {
    process.stderr.write('\n')
  })
}
