import { zoneSyntaxError, type TokenReader, type ZoneToken } from '../rdata/token-reader.ts'

/** Maximum number of lines that one `$GENERATE` directive may produce. */
const STEPS_MAX = 65_536
const COUNTER_MAX = 0x7fff_ffff
const WIDTH_MAX = 255

/** A parsed `$GENERATE` directive: a counter range and a line template. */
export interface GenerateDirective {
  readonly start: number
  readonly stop: number
  readonly step: number
  readonly template: string
}

/** Parses BIND's `$GENERATE start-stop[/step] owner [TTL] [class] type data…` directive. */
export function parseGenerateDirective(fields: TokenReader): GenerateDirective {
  const { text } = fields.take('range')
  const match = /^(\d{1,10})-(\d{1,10})(?:\/(\d{1,10}))?$/.exec(text)
  const [start = 0, stop = -1, step = 0] = (match ?? []).slice(1).map((part) => Number(part ?? 1))
  if (stop < start || step < 1 || stop > COUNTER_MAX) {
    throw zoneSyntaxError('the range must have the form 1-100 or 1-100/2')
  }
  if (Math.floor((stop - start) / step) >= STEPS_MAX) {
    throw zoneSyntaxError(`the range has more than ${STEPS_MAX} steps`)
  }
  const tokens: ZoneToken[] = []
  while (fields.hasMore) tokens.push(fields.take('line'))
  return { start, stop, step, template: templateOf(tokens) }
}

/** Lazily yields the lines of a `$GENERATE` directive. */
export function* generateLines({
  start,
  stop,
  step,
  template,
}: GenerateDirective): Generator<string> {
  const pieces = splitTemplate(template)
  for (let counter = start; counter <= stop; counter += step) {
    yield pieces.map((piece) => (typeof piece === 'string' ? piece : piece(counter))).join('')
  }
}

/**
 * Joins the tokens of a `$GENERATE` directive into a line template. As in BIND, the quotes are
 * removed if only the last token is quoted, so `"10 mail$"` becomes two fields.
 */
function templateOf(tokens: readonly ZoneToken[]): string {
  if (tokens.length < 3) throw zoneSyntaxError('an owner, a type and data must follow the range')
  const head = tokens.slice(0, -1)
  const isDataOneWord = head.every(({ isQuoted }) => !isQuoted)
  return tokens
    .map(({ text, isQuoted }, i) => {
      const isGrouping = isQuoted && isDataOneWord && i === tokens.length - 1
      return isQuoted && !isGrouping ? `"${text}"` : text
    })
    .join(' ')
}

type Piece = string | ((counter: number) => string)

/**
 * Splits a template into literal text and counter substitutions at each unescaped `$`. `$$` is a
 * literal `$`.
 */
function splitTemplate(template: string): readonly Piece[] {
  const pieces: Piece[] = []
  const pattern = /\\.|\$\$|\$(?:\{([^}]*)\})?|[^\\$]+/gs
  for (const [text, modifier] of template.matchAll(pattern)) {
    if (text === '$$') pieces.push('\\$')
    else if (!text.startsWith('$')) pieces.push(text)
    else pieces.push(modifier === undefined ? String : parseModifier(modifier))
  }
  return pieces
}

/**
 * Returns the counter formatter for a `${offset,width,base}` modifier, where base is d, o, x, X, n
 * or N.
 */
function parseModifier(modifier: string): (counter: number) => string {
  const match = /^([+-]?\d{1,10})(?:,(\d{1,3})(?:,([doxXnN]))?)?$/.exec(modifier)
  const offset = Number(match?.[1] ?? Number.NaN)
  const width = Number(match?.[2] ?? 0)
  const base = match?.[3] ?? 'd'
  if (Number.isNaN(offset) || width > WIDTH_MAX) {
    throw zoneSyntaxError(
      'a modifier must be {offset,width,base}, where base is d, o, x, X, n or N',
    )
  }
  return (counter) => formatCounter(counter + offset, width, base)
}

function formatCounter(value: number, width: number, base: string): string {
  if (value < 0) throw zoneSyntaxError('the modifier offset makes the counter negative')
  if (base === 'n' || base === 'N') return formatNibbles(value, width, base === 'N')
  const radix = base === 'd' ? 10 : base === 'o' ? 8 : 16
  const digits = value.toString(radix).padStart(width, '0')
  return base === 'X' ? digits.toUpperCase() : digits
}

/** Formats a value as dot-separated hex digits, least significant first, as in ip6.arpa names. */
function formatNibbles(value: number, width: number, isUpper: boolean): string {
  // The width includes the dots.
  const digits = value.toString(16).padStart(Math.ceil(width / 2), '0')
  const text = digits.split('').toReversed().join('.')
  return isUpper ? text.toUpperCase() : text
}
