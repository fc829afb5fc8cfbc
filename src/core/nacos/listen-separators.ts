// The separators of the format in `config-listeners.ts`. They have a file of their own, so that the
// client's package can use them without the server's parsers.

export const FIELD_SEPARATOR = '\u0002'
export const RECORD_SEPARATOR = '\u0001'
