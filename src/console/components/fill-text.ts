import type { ComponentChildren } from 'preact'

/**
 * Replaces placeholders such as `{name}` in a UI string with elements, so that a sentence with
 * markup stays one string in every language. `text` must not contain user input.
 */
export function fillText(
  text: string,
  parts: Readonly<Record<string, ComponentChildren>>,
): ComponentChildren {
  return text.split(/\{(\w+)\}/).map((piece, i) => (i % 2 === 0 ? piece : parts[piece]))
}
