/**
 * The server's advice about records names the flags and commands that a terminal needs. Each row
 * replaces such advice with the control that does the same in the console.
 */
const TERMS: readonly (readonly [inTerminal: string, inConsole: string])[] = [
  ['pass --reverse=false', 'untick "Also answer reverse lookups"'],
  ['set that record with --reverse=false', 'untick "Also answer reverse lookups" in that record'],
  ['use --force', 'tick "Overwrite edited records"'],
  ['name the domain (--domain)', 'fill in "Domain"'],
  ['--domain', '"Domain"'],
  ['use cairn record set', 'edit it'],
  ['use cairn record add', 'use "Add record"'],
  ['with cairn record import', 'with "Import"'],
  ['use cairn instance add', 'add an instance to the service'],
]

export function inConsoleTerms(message: string): string {
  return TERMS.reduce((text, [from, to]) => text.replaceAll(from, to), message)
}
