// Plays steps on a server over gRPC and HTTP, and compares what clients see with a model.

import { isDeepStrictEqual } from 'node:util'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { eventually } from '../eventually.ts'

export interface DrivenServer {
  /** The HTTP API, such as `http://127.0.0.1:8848/nacos`. */
  readonly url: string
  readonly grpcPort: number
  /** The port on 127.0.0.1 that stands for each of the model's addresses. */
  readonly ports: Readonly<Record<string, number>>
  /** Waits until the server has noticed the last step. `connections` of the driver are open. */
  settle(connections: number): Promise<void>
  /** How long the server may take after `settle` to show what the model does. */
  readonly patienceMs: number
}

/** What each kind of reader sees. */
export type View = Readonly<Record<string, unknown>>

/** One service or config, on a server and in a model. */
export interface Subject<Step> {
  readonly model: { apply(step: Step): boolean }
  /** Connects the readers. */
  start(): Promise<void>
  /** Makes the call and returns true if it succeeds. */
  send(step: Step): Promise<boolean>
  observe(): Promise<View>
  expect(): View
}

export interface Mismatch<Step> {
  /** The steps up to the first one after which the server and the model differ. */
  readonly steps: readonly Step[]
  readonly actual: View
  readonly expected: View
}

export interface Reply {
  readonly isOk: boolean
  /** The JSON of the response, without the envelope of the v3 API. */
  readonly data: unknown
}

type Fields = Readonly<Record<string, string | number | boolean | undefined>>

/** The connections of one sequence of steps. */
export class Driver implements Disposable {
  readonly server: DrivenServer
  readonly #clients = new Map<string, GrpcClient>()

  constructor(server: DrivenServer) {
    this.server = server
  }

  /** Returns the first mismatch between the server and the model, if any. */
  async play<Step>(
    subject: Subject<Step>,
    steps: readonly Step[],
  ): Promise<Mismatch<Step> | undefined> {
    await this.server.settle(0)
    await subject.start()
    for (const [index, step] of steps.entries()) {
      const isOk = await subject.send(step)
      const expected = { isOk: subject.model.apply(step), ...subject.expect() }
      await this.server.settle(this.#clients.size)
      let actual: View = {}
      const compare = async (): Promise<void> => {
        actual = { isOk, ...(await subject.observe()) }
        if (!isDeepStrictEqual(actual, expected)) throw new Error('the views differ')
      }
      try {
        await eventually(compare, this.server.patienceMs)
      } catch (error) {
        const failure = isDeepStrictEqual(actual, {}) ? { error } : actual
        return { steps: steps.slice(0, index + 1), actual: failure, expected }
      }
    }
    return undefined
  }

  /** Returns the named connection, which is opened on first use. */
  async connect(name: string, module: 'naming' | 'config'): Promise<GrpcClient> {
    const existing = this.#clients.get(name)
    if (existing !== undefined) return existing
    const client = new GrpcClient(this.server.grpcPort)
    client.clientIp = '127.0.0.1'
    this.#clients.set(name, client)
    client.setUp({ abilityTable: {}, labels: { source: 'sdk', module } })
    await client.next()
    return client
  }

  close(name: string): void {
    this.#clients.get(name)?.[Symbol.dispose]()
    this.#clients.delete(name)
  }

  /** Sends a request such as `GET /v1/ns/instance/list`. Undefined fields are omitted. */
  async http(request: string, params: Fields, headers: Fields = {}): Promise<Reply> {
    const [method = '', path = ''] = request.split(' ')
    const url = `${this.server.url}${path}?${new URLSearchParams(toPairs(params)).toString()}`
    const response = await fetch(url, { method, headers: toPairs(headers) })
    const text = await response.text()
    const json = (text.startsWith('{') ? JSON.parse(text) : { data: text }) as { data?: unknown }
    const data = 'data' in json ? json.data : json
    return { isOk: response.ok && data !== false, data }
  }

  [Symbol.dispose](): void {
    for (const name of this.#clients.keys()) this.close(name)
  }
}

function toPairs(fields: Fields): [string, string][] {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined)
  return given.map(([key, value]) => [key, String(value)])
}

/** Removes every step without which `play` still finds a mismatch. */
export async function shrink<Step>(
  mismatch: Mismatch<Step>,
  play: (steps: readonly Step[]) => Promise<Mismatch<Step> | undefined>,
): Promise<Mismatch<Step>> {
  let shortest = mismatch
  for (let index = shortest.steps.length - 2; index >= 0; index--) {
    shortest = (await play(shortest.steps.toSpliced(index, 1))) ?? shortest
  }
  return shortest
}

/** Formats a mismatch with one line for each step and for each view that differs. */
export function describeMismatch({ steps, actual, expected }: Mismatch<unknown>): string {
  const views = Object.keys(actual).filter((key) => !isDeepStrictEqual(actual[key], expected[key]))
  return [
    ...steps.map((step) => JSON.stringify(step)),
    ...views.map((key) => {
      return `${key}: ${JSON.stringify(actual[key])}, model: ${JSON.stringify(expected[key])}`
    }),
  ].join('\n')
}
