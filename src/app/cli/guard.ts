/**
 * A command's side of the guard. The server judges a change in the step in which it writes it. This
 * sends what the user has accepted, shows the server's verdict, and asks on a terminal.
 */
import type { GuardJson } from '../../api/risks.ts'
import { ChangeError } from '../remote/change-error.ts'
import { confirm, countOf } from './changes.ts'
import type { ClientCommandContext } from './command-types.ts'
import type { GuardFlag } from './define-command.ts'
import { RiskError } from './exit-codes.ts'
import { isOn, listFlag, type FlagValues, type Format } from './flags.ts'
import { formatJson, sanitizeForTerminal } from './format-output.ts'
import {
  describeRefusal,
  listRefusedNames,
  listWarnings,
  toRiskFields,
  type DescribeRisk,
} from './risks.ts'
import {
  describeAwaited,
  describeBystanders,
  describeTimeout,
  describeUnchecked,
} from './trial-text.ts'
import type { GuardParams } from '../../api/sent-params.ts'

/** With more names, the answer Yes accepts everything, because a URL could not hold them. */
const ANSWERED_NAMES_MAX = 50

export interface GuardArgs {
  readonly flags: FlagValues<GuardFlag>
  readonly output: Format
}

type RefusalReason = 'at_risk' | 'not_ready'

interface GuardOptions {
  readonly describe?: DescribeRisk | undefined
  /** Prints the output of a refused change. The default has the JSON of most commands. */
  readonly printRefusal?: (reason: RefusalReason, report: GuardJson) => void
}

export class Guard {
  readonly #flags: FlagValues<GuardFlag | 'yes' | 'dry-run'>
  readonly #output: Format
  readonly #context: ClientCommandContext
  readonly #options: GuardOptions
  readonly #accepted: Set<string>
  readonly #printed = new Set<string>()
  #acceptsAll: boolean
  /** The latest refusal that the user has seen. */
  #refusal: GuardJson = {}

  constructor(args: GuardArgs, context: ClientCommandContext, options: GuardOptions = {}) {
    // Not every command has `--yes` and `--dry-run`.
    this.#flags = new Map(args.flags)
    this.#output = args.output
    this.#context = context
    this.#options = options
    this.#accepted = new Set(listFlag(args.flags, 'accept'))
    this.#acceptsAll = isOn(args.flags, 'accept-all')
  }

  /** True on a terminal. `--yes` accepts no risk, and `--safe` never asks. */
  get mayAsk(): boolean {
    const isSilent = (['yes', 'safe', 'dry-run'] as const).some((it) => isOn(this.#flags, it))
    return this.#context.ask !== undefined && !isSilent
  }

  /** Sends a change with the guard's parameters. Throws unless the server has made it. */
  async send<Response extends GuardJson>(
    request: (guard: GuardParams) => Promise<Response>,
  ): Promise<Response> {
    for (;;) {
      try {
        const response = await this.#call(request)
        this.show(response)
        return response
      } catch (error) {
        const details = error instanceof ChangeError ? error.details : undefined
        if (details?.reason === 'not_ready') throw this.#reportTimeout(details)
        if (details?.reason !== 'at_risk') throw error
        this.#review(details)
        await this.confirm('Continue?')
      }
    }
  }

  /** Sends a dry run. Throws if the change would be refused, and the user cannot accept that. */
  async preview<Response extends GuardJson>(
    request: (guard: GuardParams & { readonly dryRun: true }) => Promise<Response>,
  ): Promise<Response> {
    const response = await this.#call((guard) => request({ ...guard, dryRun: true }))
    this.#review(response)
    return response
  }

  /** Asks on a terminal, unless `--yes` is given. Yes also accepts the risks that were shown. */
  async confirm(question: string): Promise<void> {
    await confirm({ mayAsk: !isOn(this.#flags, 'yes') }, this.#context, question)
    if (!this.mayAsk) return
    const names = listRefusedNames(this.#refusal)
    if (names.length > ANSWERED_NAMES_MAX || this.#refusal.unlistedRefusals !== undefined)
      this.#acceptsAll = true
    else for (const name of names) this.#accepted.add(name)
  }

  /** Prints the risks and the notes of a response, each only once. */
  show(report: GuardJson): void {
    const { trials = [], uncheckedNames = 0 } = report
    const risks = listWarnings(report, this.#options.describe)
    const unchecked = `did not check ${countOf(uncheckedNames, 'outside name')}`
    const notes = [...describeUnchecked(trials), ...(uncheckedNames > 0 ? [unchecked] : [])]
    const lines = [
      ...[...risks, ...describeBystanders(trials)].map((warning) => `warning: ${warning}`),
      ...notes.map((note) => `note: ${note}`),
    ]
    for (const line of lines) {
      if (!this.#printed.has(line)) this.#context.writeStderr(`${sanitizeForTerminal(line)}\n`)
      this.#printed.add(line)
    }
  }

  #call<Response>(request: (guard: GuardParams) => Promise<Response>): Promise<Response> {
    return request({
      accept: [...this.#accepted].join(',') || undefined,
      acceptAll: this.#acceptsAll || undefined,
      safe: isOn(this.#flags, 'safe') || undefined,
    })
  }

  #review(report: GuardJson): void {
    this.show(report)
    if (report.isRefused !== true) return
    this.#refusal = report
    if (this.mayAsk) return
    this.#printRefusal('at_risk', report)
    throw new RiskError(sanitizeForTerminal(describeRefusal(report)))
  }

  #reportTimeout(report: GuardJson): RiskError {
    const awaited = describeAwaited(report.trials ?? [])
    // While instances are awaited, their lines say more than the risks that follow from them.
    if (awaited.length === 0) this.show(report)
    for (const line of awaited) this.#context.writeStderr(`${sanitizeForTerminal(line)}\n`)
    this.#printRefusal('not_ready', report)
    return new RiskError(sanitizeForTerminal(describeTimeout(report)))
  }

  #printRefusal(reason: RefusalReason, report: GuardJson): void {
    const { printRefusal } = this.#options
    if (printRefusal !== undefined) return printRefusal(reason, report)
    if (this.#output !== 'json') return
    const fields = { reason, ...toRiskFields(report), trials: report.trials }
    this.#context.write(formatJson([{ changed: false, changes: [], ...fields }]))
  }
}
