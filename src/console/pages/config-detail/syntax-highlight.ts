import { json } from '@codemirror/lang-json'
import { xml } from '@codemirror/lang-xml'
import { yaml } from '@codemirror/lang-yaml'
import { StreamLanguage, type Language } from '@codemirror/language'
import { properties } from '@codemirror/legacy-modes/mode/properties'
import { toml } from '@codemirror/legacy-modes/mode/toml'
import { classHighlighter, highlightCode } from '@lezer/highlight'

/** The config types, as named by the server. */
export const EDITOR_TYPES = ['yaml', 'properties', 'json', 'toml', 'xml', 'html', 'text'] as const

const LANGUAGES: Readonly<Record<string, Language>> = {
  yaml: yaml().language,
  json: json().language,
  xml: xml().language,
  html: xml().language,
  properties: StreamLanguage.define(properties),
  toml: StreamLanguage.define(toml),
}

/** Returns the CodeMirror language for a config type, or undefined for plain text. */
export function languageOf(type: string): Language | undefined {
  return LANGUAGES[type]
}

const EXTENSION_ALIASES: Readonly<Record<string, string>> = {
  yml: 'yaml',
  htm: 'html',
  txt: 'text',
}

/** Infers a config's type from the file extension of its name. */
export function typeFromFileName(name: string): string {
  const extension = name.slice(name.lastIndexOf('.') + 1).toLowerCase()
  const type = EXTENSION_ALIASES[extension] ?? extension
  return EDITOR_TYPES.find((candidate) => candidate === type) ?? 'text'
}

/** A span of a line with its syntax-highlighting CSS classes. */
export interface HighlightToken {
  readonly text: string
  readonly variant: string
}

/** Splits a text into lines of syntax-highlighted tokens. */
export function highlightLines(text: string, type: string): readonly (readonly HighlightToken[])[] {
  const language = languageOf(type)
  if (language === undefined) return text.split('\n').map((line) => [{ text: line, variant: '' }])
  const lines: HighlightToken[][] = [[]]
  highlightCode(
    text,
    language.parser.parse(text),
    classHighlighter,
    (piece, variant) => lines.at(-1)?.push({ text: piece, variant }),
    () => lines.push([]),
  )
  return lines
}
