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
    // Infer a missing type from the name, such as JSON for `app.json`.
    const type = TYPES.has(publication.type) ? publication.type : typeFromExtension(ref.dataId)
    const isEncrypted = (publication.encryptedDataKey ?? '') !== ''
    if (checks === undefined || !TYPES.has(type) || isEncrypted) return undefined
    const result = this.#findError(checks, ref, { ...publication, type })
    if (!isStrict) return undefined
    return result.then((error) => {
      if (error !== undefined) throw error
    })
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
    const { line, column, reason } = outcome
    // The reason is not logged, because it may quote secrets.
    this.#deps.telemetry.event('warn', 'config_content_faulty', { ...ref, type, line, column })
    const message = `the content is not valid ${type}: ${reason} (line ${line}, column ${column})`
    return new CairnError('invalid_argument', message)
  }
}
