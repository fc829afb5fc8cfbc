import { spawn, type ChildProcessByStdio } from 'node:child_process'
import { constants, setPriority } from 'node:os'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'

/**
 * A program of `callers` that makes each request on a new connection, with its language's standard
 * library and resolver. The benchmark decides when, so that every language has the same pace.
 *
 * The program prints `ready`. Then it reads lines of the form `NUMBER URL`, and starts each request
 * at once. It prints `NUMBER BODY` if the request succeeds, and only `NUMBER` if it fails.
 */
export class Caller {
  readonly language: string
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>
  readonly #ready = Promise.withResolvers<void>()
  /** The requests in progress, by their numbers. */
  readonly #requests = new Map<string, PromiseWithResolvers<string | undefined>>()
  #sent = 0
  /** Set once the program has ended. */
  #error: Error | undefined

  private constructor(language: string, [program = '', ...args]: readonly string[]) {
    this.language = language
    this.#child = spawn(program, args)
    // The program must not inherit the lab's priority.
    if (this.#child.pid) setPriority(this.#child.pid, constants.priority.PRIORITY_NORMAL)
    let stderr = ''
    this.#child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
    this.#child.stdin.on('error', (error) => this.#onEnd(error.message))
    this.#child.on('error', (error) => this.#onEnd(error.message))
    this.#child.on('close', () => this.#onEnd(stderr.trim()))
    createInterface(this.#child.stdout).on('line', (line) => this.#onLine(line))
  }

  /** Starts a program, which ends with the benchmark's namespaces. Throws if it cannot run. */
  static async start(language: string, command: readonly string[]): Promise<Caller> {
    const caller = new Caller(language, command)
    await caller.#ready.promise
    return caller
  }

  /** Returns the response's body, or undefined if the request fails. Throws if the program ends. */
  get(url: string): Promise<string | undefined> {
    if (this.#error !== undefined) return Promise.reject(this.#error)
    const number = String(this.#sent++)
    const request = Promise.withResolvers<string | undefined>()
    this.#requests.set(number, request)
    this.#child.stdin.write(`${number} ${url}\n`)
    return request.promise
  }

  #onLine(line: string): void {
    if (line === 'ready') this.#ready.resolve()
    const [number = '', body] = line.split(' ')
    this.#requests.get(number)?.resolve(body)
    this.#requests.delete(number)
  }

  #onEnd(reason: string): void {
    this.#error ??= new Error(`the caller in ${this.language} has ended: ${reason}`)
    for (const { reject } of [this.#ready, ...this.#requests.values()]) reject(this.#error)
  }
}
