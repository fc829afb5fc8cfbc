/** Makes a change as a person does: without a safety flag, and again as a refusal advises. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { GuardJson, RiskReport } from '../../../src/api/risks.ts'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { runInProcess } from '../../support/in-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, type TestServer } from '../../support/server.ts'
import type { Change, Request } from './changes.ts'

/** What a person says about risks. By default, that is nothing. */
export interface Consent {
  readonly isStrict?: boolean
  readonly accepted?: readonly string[] | 'all'
}

export interface Announcement extends Partial<RiskReport> {
  /** All that the person gets to read. */
  readonly text: string
}

/** A change is `invalid` if it fails for another reason than a risk, as for a missing record. */
export type Reply =
  | { readonly outcome: 'made'; readonly said: Announcement }
  | { readonly outcome: 'refused'; readonly advised: readonly string[]; readonly text: string }
  | { readonly outcome: 'invalid' }

/** The fields of a form that these routes take from the query, and not from their JSON body. */
const QUERY_KEYS = new Set(['accept', 'acceptAll', 'safe', 'timeout', 'owner', 'force'])
const JSON_ROUTES = new Set(['PUT /service/metadata', 'PUT /service/weights', 'PUT /definitions'])

export class Operator {
  readonly #server: TestServer
  readonly #command: string | undefined

  /** With `command`, that build runs the commands. */
  constructor(server: TestServer, command: string | undefined) {
    this.#server = server
    this.#command = command
  }

  /** Returns the body of the response, or undefined if the request is rejected. */
  async send(request: Request): Promise<string | undefined> {
    const { ok, text } = await this.#exchange(request)
    return ok ? text : undefined
  }

  /** Previews and saves through the API. */
  async submit(route: string, { form, preview }: Change, consent: Consent): Promise<Reply> {
    const { isStrict, accepted = [] } = consent
    const guard = {
      safe: isStrict,
      ...(accepted === 'all' ? { acceptAll: true } : { accept: accepted.join() || undefined }),
    }
    const dryRun: Request = [route, { ...form, dryRun: true, risks: true }]
    const previewed = preview === 'none' ? undefined : await this.send(preview ?? dryRun)
    const { ok, text } = await this.#exchange([route, { ...form, ...guard }])
    if (ok) {
      const report = preview === 'none' ? text : (previewed ?? '{}')
      const { risks = [] } = JSON.parse(report) as GuardJson
      return { outcome: 'made', said: { risks, text: JSON.stringify(risks) } }
    }
    if (!/"reason":"(?:at_risk|not_ready)"/.test(text)) return { outcome: 'invalid' }
    return { outcome: 'refused', advised: listRefusingNames(JSON.parse(text) as GuardJson), text }
  }

  async runCommand({ argv = [], file = '' }: Change, consent: Consent): Promise<Reply> {
    const { isStrict = false, accepted = [] } = consent
    const { folder, url } = this.#server
    const command = this.#command
    for (const name of ['input', 'input.toml']) writeFileSync(join(folder, name), file)
    const flags = [
      ...(isStrict ? ['--safe'] : []),
      ...(accepted === 'all' ? ['--accept-all'] : accepted.map((name) => `--accept=${name}`)),
      // No instance recovers here.
      ...(argv[0] === 'apply' ? ['--timeout=0'] : []),
    ]
    const words = [...argv, ...flags, '--server', url, '-o', 'json']
    const { code, stdout, stderr } = await (command === undefined
      ? runInProcess(words, { folder })
      : runCairn(words, { folder, command }))
    if (code === EXIT.WRONG_USAGE || code === EXIT.INTERNAL) throw new Error(stderr)
    if (code === EXIT.RISK) {
      const advised = Array.from(stderr.matchAll(/--accept '?([^\s']+)/g), ([, name = '']) => name)
      return { outcome: 'refused', advised, text: stderr }
    }
    if (code !== 0) return { outcome: 'invalid' }
    const [{ risks = [] } = {}] = [JSON.parse(stdout) as Partial<RiskReport>].flat()
    return { outcome: 'made', said: { risks, text: stderr } }
  }

  async #exchange([route, form]: Request): Promise<{ ok: boolean; text: string }> {
    const [method = '', path = ''] = route.split(' ')
    const url = this.#server.url + (path.startsWith('/nacos') ? path : `/cairn/v1${path}`)
    const isJson = JSON_ROUTES.has(route)
    const query = new URLSearchParams()
    const body: Record<string, unknown> = {}
    for (const [key, value] of Object.entries(form)) {
      if (isJson && !QUERY_KEYS.has(key)) body[key] = value
      else if (value !== undefined)
        query.set(key, typeof value === 'string' ? value : JSON.stringify(value))
    }
    const json = { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const response = await sendRequest(`${url}?${query.toString()}`, {
      method,
      ...(isJson && json),
    })
    const text = await response.text()
    if (response.status === 500) throw new Error(`${route} failed: ${text}`)
    return { ok: response.ok, text }
  }
}

/** Returns the names whose risks refuse a change, or whose instances are not ready. */
function listRefusingNames({ risks = [], trials = [] }: GuardJson): readonly string[] {
  const waiting = trials.flatMap(({ instances, emptyGroups }) => [
    ...instances.flatMap(({ isAwaited, names }) => (isAwaited ? names : [])),
    ...emptyGroups.map(({ name }) => name),
  ])
  return [...risks.filter(({ refuses }) => refuses).map(({ name }) => name), ...waiting]
}
