/**
 * The request headers of an HTTP check that count as its password.
 *
 * A response omits a password, and an update that omits it keeps it. That would not do for a
 * header, because deleting a header from a service file has to remove it. So a response has the
 * header with the value `HIDDEN_VALUE`, and an update that sends this value back keeps the stored
 * one. Any program that reads a check and writes it back thus leaves the secret as it is.
 */

export type CheckHeaders = readonly (readonly [name: string, value: string])[]

/**
 * Stands for the stored value of a secret header. It is deliberately not ASCII. No real value can
 * therefore equal it, and a server of 0.12.0 rejects it instead of storing it as the new token.
 */
export const HIDDEN_VALUE = '•••'

const SECRET_NAMES: ReadonlySet<string> = new Set(['authorization', 'cookie'])

/** Returns true if a header holds a secret, or `HIDDEN_VALUE` in the place of one. */
export function isSecretHeader([name, value]: CheckHeaders[number]): boolean {
  return value !== '' && SECRET_NAMES.has(name.toLowerCase())
}

/** Returns true if a header stands for a stored one. */
export function isHiddenHeader(header: CheckHeaders[number]): boolean {
  return header[1] === HIDDEN_VALUE && isSecretHeader(header)
}

/** Returns true if a header has a secret's real value. */
export function isGivenSecret(header: CheckHeaders[number]): boolean {
  return header[1] !== HIDDEN_VALUE && isSecretHeader(header)
}

export function hideSecretHeaders(headers: CheckHeaders): CheckHeaders {
  return headers.map((header) => (isSecretHeader(header) ? [header[0], HIDDEN_VALUE] : header))
}

/**
 * Gives each header that `isReplaced` selects the value of the stored secret header of its name. A
 * header without such a counterpart stays as it is.
 *
 * Nacos' form can repeat a name, while Cairn's JSON form shows only the last header of that name.
 * Headers of one name are therefore paired from the end.
 */
export function withStoredValues(
  headers: CheckHeaders,
  stored: CheckHeaders,
  isReplaced: (header: CheckHeaders[number]) => boolean,
): CheckHeaders {
  const byName = Map.groupBy(stored.filter(isSecretHeader), ([name]) => name.toLowerCase())
  const reversed = headers.toReversed().map((header): CheckHeaders[number] => {
    const counterpart = isSecretHeader(header) && byName.get(header[0].toLowerCase())?.pop()
    return counterpart && isReplaced(header) ? [header[0], counterpart[1]] : header
  })
  return reversed.toReversed()
}
