import { CONTROL_CHARACTERS } from '../../kernel/command-line.ts'
import type { ClientCommandContext } from './command-types.ts'
import { findTerminal } from './terminal.ts'

type Write = (text: string) => void

/** Follows ESC in the sequences of `paint`. */
const COLOR = /^\[3[1239]m/
const ESCAPED = new RegExp(`(?![\\n\\t])(?:${CONTROL_CHARACTERS.source})`, CONTROL_CHARACTERS.flags)

/**
 * Returns the functions through which commands print. All but `writeContent` write a control
 * character as `\uXXXX`, which keeps its meaning in a string of JSON, YAML or TOML.
 */
export function createSafeOutput(
  stdout: Write,
  stderr: Write,
): Required<Pick<ClientCommandContext, 'write' | 'writeStderr' | 'writeContent'>> {
  return {
    write: (text) => stdout(escapeControls(text, findTerminal()?.hasColor === true)),
    writeStderr: (text) => stderr(escapeControls(text, false)),
    writeContent: stdout,
  }
}

function escapeControls(text: string, keepsColors: boolean): string {
  return text.replaceAll(ESCAPED, (char, at: number) => {
    const isColor = keepsColors && char === '\u001B' && COLOR.test(text.slice(at + 1, at + 5))
    if (isColor) return char
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}
