/**
 * Translates the resource of a Nacos permission into Cairn's patterns.
 *
 * Nacos replaces each `*` with `.*`, and matches the result as a regular expression. In Cairn, only
 * `*` is special. So `config/orders.*` covers `orders-prod.yaml` in Nacos, but not in Cairn.
 *
 * A dot that no `*` follows is taken literally, as in `app.yaml`. In Nacos it also matches any
 * other character, but hardly anybody intends that.
 */

/** An expression that needs more patterns than this has no useful translation. */
const PATTERNS_MAX = 20

/** One token: a class, an escape, a dot with its repetition, a group's start, or a character. */
const TOKEN = /\[[^\]]*\]|\\.|\.[*+]|\(\?:|./gsu

/** The patterns that together match what an expression matches. Undefined if there are none. */
type Patterns = readonly string[] | undefined

/** Returns true if a resource means something else in Nacos than in Cairn. */
export function isRegexResource(resource: string): boolean {
  return /\.\*|[()[\]{}|?+\\^$]/.test(resource)
}

/**
 * Returns the patterns for a resource. The result is exact, except that `.*` and `.+` need at least
 * one character in Nacos, and the `*` that takes their place does not.
 */
export function translateResource(resource: string): Patterns {
  const tokens = [...(resource.replace(/^\^/, '').replace(/\$$/, '').match(TOKEN) ?? [])]
  const patterns = takeAlternatives(tokens)
  // What remains is a closing parenthesis that closes nothing.
  if (patterns === undefined || tokens.length > 0) return undefined
  return [...new Set(patterns.map((pattern) => pattern.replaceAll(/\*+/g, '*')))]
}

/** Consumes `a|b|c`, up to a closing parenthesis or the end. */
function takeAlternatives(tokens: string[]): Patterns {
  const finished: string[] = []
  let current: readonly string[] = ['']
  for (let token = tokens[0]; token !== undefined && token !== ')'; token = tokens[0]) {
    tokens.shift()
    if (token === '|') {
      finished.push(...current)
      current = ['']
      continue
    }
    const choices = token.startsWith('(') ? takeGroup(tokens) : expandToken(token)
    if (choices === undefined) return undefined
    const isOptional = tokens[0] === '?'
    if (isOptional) tokens.shift()
    const endings = isOptional ? ['', ...choices] : choices
    current = current.flatMap((start) => endings.map((ending) => start + ending))
    if (finished.length + current.length > PATTERNS_MAX) return undefined
  }
  return [...finished, ...current]
}

/** Consumes the content of a group, and its closing parenthesis. */
function takeGroup(tokens: string[]): Patterns {
  const patterns = takeAlternatives(tokens)
  return tokens.shift() === ')' ? patterns : undefined
}

function expandToken(token: string): Patterns {
  if (token === '.*' || token === '.+') return ['*']
  if (token === String.raw`\d`) return expandClass('0-9')
  if (/^\[.+\]$/.test(token)) return expandClass(token.slice(1, -1))
  if (/^\\[.:/@$-]$/.test(token)) return [token.slice(1)]
  return /^[[\]{}?+\\^$]/.test(token) ? undefined : [token]
}

/** Lists the characters of a class such as `a-c_`. A negated class has no such list. */
function expandClass(members: string): Patterns {
  if (!/^[\w.:-]+$/.test(members)) return undefined
  return Array.from(members.matchAll(/(.)(?:-(.))?/g)).flatMap(([, first = '', last = first]) => {
    const [from, to] = [first.charCodeAt(0), last.charCodeAt(0)]
    return Array.from({ length: to - from + 1 }, (_, n) => String.fromCharCode(from + n))
  })
}
