import type { Brand } from './brand.ts'

/** A user's text, which any parameter may carry. The server checks it, and names its fault. */
export type Unchecked = Brand<string, 'Unchecked'>

/** Without a text, the parameter is sent empty, which the server treats like an absent one. */
export function unchecked(text: string = ''): Unchecked {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return text as Unchecked
}

/** Encodes parameters for a query or a form, and omits those that are undefined. */
export function encodeParams(params: object = {}): URLSearchParams {
  const form = new URLSearchParams()
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined) form.set(name, String(value))
  }
  return form
}
