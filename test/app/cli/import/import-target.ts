import { runImport } from '../../../../src/app/cli/import/run.ts'
import { parseImportCommand } from '../../../../src/app/cli/import/usage.ts'
import type { ContentChecks } from '../../../../src/engine/ports.ts'
import { ignore } from '../../../../src/kernel/errors.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

const NO_PROGRESS = { add: ignore, step: ignore, [Symbol.dispose]: ignore }
export const LOGIN: Readonly<Record<'username' | 'password', string>> = {
  username: 'nacos',
  password: 'secret',
}

type Flags = Readonly<Record<string, string>>

/** An in-process Cairn to run `cairn import nacos` against. */
export class ImportTarget implements AsyncDisposable {
  readonly http: HttpFixture
  /** Resolve it to interrupt the import. */
  readonly signal: PromiseWithResolvers<true> = Promise.withResolvers()
  #url = ''

  private constructor(checks: ContentChecks | undefined) {
    this.http = new HttpFixture({}, undefined, undefined, undefined, checks)
  }

  /** Without `checks`, the server finds no syntax errors. */
  static async start(checks?: ContentChecks): Promise<ImportTarget> {
    const target = new ImportTarget(checks)
    target.#url = await target.http.server.listen({ host: '127.0.0.1', port: 0 })
    return target
  }

  get url(): string {
    return this.#url
  }

  /** Runs the command. `result` is its exit code, or the error that it threw. */
  async run(flags: Flags): Promise<{ result: unknown; output: string }> {
    const args = parseImportCommand(['nacos'], new Map(Object.entries({ ...LOGIN, ...flags })), {})
    if (typeof args === 'string') throw new Error(args)
    let output = ''
    const write = (text: string): void => void (output += text)
    const context = { url: this.#url, write, waitForSignal: () => this.signal.promise }
    const result = await runImport(args, context, NO_PROGRESS).catch((error: unknown) => error)
    return { result, output }
  }

  async runJson(flags: Flags): Promise<Record<string, unknown>> {
    const { result, output } = await this.run({ ...flags, output: 'json' })
    if (output === '') throw result
    return { result, ...(JSON.parse(output) as object) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.http[Symbol.asyncDispose]()
  }
}
