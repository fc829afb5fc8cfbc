import { typeFromExtension } from '../../core/config/content-type.ts'
import type { ConfigPublication } from '../../core/config/mutations.ts'
import type { ConfigRef } from '../../core/config/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { ContentChecks, ContentSyntaxError, Telemetry } from '../ports.ts'

/** Config types whose syntax can be checked, named as in Nacos. */
const TYPES = new Set(['json', 'yaml', 'toml', 'xml', 'properties'])

type TypedText = Pick<ConfigPublication, 'type' | 'content'>

export interface ContentValidatorDeps {
  /** The syntax checker. If undefined, contents are not validated. */
  readonly checks: ContentChecks | undefined
  readonly telemetry: Telemetry
  readonly namespaces: Pick<Namespaces, 'rulesOf'>
}

/**
 * Checks config contents against their declared type, such as JSON or YAML. Syntax errors are
 * logged. Namespaces with the `isStrict` rule also reject the publication.
 */
export class ContentValidator {
  readonly #deps: ContentValidatorDeps
  readonly #checked = { good: 0, faulty: 0, unread: 0 }

  constructor(deps: ContentValidatorDeps) {
    this.#deps = deps
  }

  /** The number of syntax checks, by outcome. */
  get checked(): Readonly<Record<string, number>> {
    return this.#checked
  }

  /**
   * Checks the syntax of config content without publishing it. Returns `'good'` if it is valid, the
   * syntax error if it is not, or `'unread'` if it cannot be checked.
   */
  async checkDraft(
    _grant: Grant<ListNamespaces>,
    type: string,
    content: string,
  ): Promise<ContentSyntaxError | 'good' | 'unread'> {
    const { checks } = this.#deps
    return checks === undefined || !TYPES.has(type) ? 'unread' : checks.check(type, content)
  }

  /**
   * Checks the syntax of content being published. If the namespace is set to reject invalid
   * content, returns a promise that rejects on a syntax error. Otherwise returns undefined, and any
   * check runs in the background.
   */
  validate(ref: ConfigRef, publication: ConfigPublication): Promise<void> | undefined {
    const { checks, namespaces } = this.#deps
    const { isStrict } = namespaces.rulesOf(ref.namespace)
    const type = syntaxOf(ref, publication)
    const isEncrypted = (publication.encryptedDataKey ?? '') !== ''
    if (checks === undefined || !TYPES.has(type) || isEncrypted) return undefined
    const result = this.#findError(checks, ref, { ...publication, type })
    if (!isStrict) return undefined
    return result.then((error) => {
      if (error !== undefined) throw error
    })
  }

  /** Throws what `validate` would reject, but starts no check whose result nobody waits for. */
  async checkStrict(ref: ConfigRef, publication: ConfigPublication): Promise<void> {
    if (this.#deps.namespaces.rulesOf(ref.namespace).isStrict) await this.validate(ref, publication)
  }

  /**
   * Throws if a text with a syntax error would replace one without, which is the rule of `cairn
   * config set`. A text that cannot be checked is not known to be wrong, and passes.
   */
  async checkReplacement(ref: ConfigRef, before: TypedText, after: TypedText): Promise<void> {
    const { checks } = this.#deps
    const formerType = syntaxOf(ref, before)
    // An archive without metadata has no types, but the applications still parse the config.
    const type = TYPES.has(syntaxOf(ref, after)) ? syntaxOf(ref, after) : formerType
    if (checks === undefined || !TYPES.has(formerType)) return
    const outcome = await checks.check(type, after.content)
    if (typeof outcome === 'string') return
    if ((await checks.check(formerType, before.content)) !== 'good') return
    throw new CairnError(
      'invalid_argument',
      `${describeError(type, outcome)}; the published content is valid`,
    )
  }

  async #findError(
    checks: ContentChecks,
    ref: ConfigRef,
    { type, content }: ConfigPublication,
  ): Promise<CairnError | undefined> {
    const outcome = await checks.check(type, content)
    this.#checked[typeof outcome === 'string' ? outcome : 'faulty']++
    if (outcome === 'good') return undefined
    if (outcome === 'unread') {
      const message =
        'the content is too long or too complex for the syntax check ' +
        `of namespace ${ref.namespace}`
      return new CairnError('too_large', message)
    }
    const { line, column } = outcome
    // The reason is not logged, because it may quote secrets.
    this.#deps.telemetry.event('warn', 'config_content_faulty', { ...ref, type, line, column })
    return new CairnError('invalid_argument', describeError(type, outcome))
  }
}

/** Infers a missing type from the name, such as JSON for `app.json`. */
function syntaxOf({ dataId }: ConfigRef, { type }: TypedText): string {
  return TYPES.has(type) ? type : typeFromExtension(dataId)
}

function describeError(type: string, { line, column, reason }: ContentSyntaxError): string {
  return `the content is not valid ${type}: ${reason} (line ${line}, column ${column})`
}
