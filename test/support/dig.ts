import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'

/** One response parsed from dig's output. Records have the form `owner TTL type data`. */
export interface DigResult {
  readonly text: string
  /** The response code, or `none` if no response arrived. */
  readonly status: string
  readonly flags: readonly string[]
  readonly answers: readonly string[]
  readonly authority: readonly string[]
  readonly additional: readonly string[]
  /** Size of the message in bytes. */
  readonly size: number
  /** Codes of the Extended DNS Errors (RFC 8914). */
  readonly errors: readonly number[]
}

/** Whether `dig` is installed (Debian package bind9-dnsutils). */
export const HAS_DIG: boolean = hasCommand('dig')

export function hasCommand(program: string): boolean {
  return spawnSync('sh', ['-c', `command -v ${program}`]).status === 0
}

/**
 * Runs dig synchronously. This blocks the process, so the test cannot act as a server meanwhile.
 */
export function dig(port: number, args: string): DigResult {
  return parseDigOutput(execFileSync('dig', argsOf(port, args), { encoding: 'utf8' }))
}

/** Runs dig asynchronously, so that the test can act as the upstream server. */
export async function digAsync(port: number, args: string): Promise<DigResult> {
  const { stdout } = await promisify(execFile)('dig', argsOf(port, args))
  return parseDigOutput(stdout)
}

export function parseDigOutput(text: string): DigResult {
  return {
    text,
    status: /status: (\w+)/.exec(text)?.[1] ?? 'none',
    flags: (/;; flags: ([\w ]*);/.exec(text)?.[1] ?? '').split(' '),
    answers: section(text, 'ANSWER'),
    authority: section(text, 'AUTHORITY'),
    additional: section(text, 'ADDITIONAL'),
    size: Number(/MSG SIZE {2}rcvd: (\d+)/.exec(text)?.[1]),
    errors: [...text.matchAll(/^; EDE: (\d+)/gm)].map(([, code]) => Number(code)),
  }
}

/** Returns the `type data` part of each record line. */
export function dataOf(lines: readonly string[]): readonly string[] {
  return lines.map((line) => line.split(' ').slice(2).join(' '))
}

/**
 * Returns the arguments that point dig at a server on loopback. dig and the server both set
 * SO_REUSEPORT, so dig may pick the server's ephemeral port as its source port. From the same
 * address, it would then receive its own query and print it as an empty NOERROR answer.
 */
export function digTarget(port: number): readonly string[] {
  return ['-b', '127.0.0.2', '@127.0.0.1', '-p', String(port)]
}

function argsOf(port: number, args: string): readonly string[] {
  return [...digTarget(port), '+nocookie', '+tries=1', '+time=60', ...args.split(' ')]
}

function section(text: string, name: string): readonly string[] {
  const [, body = ''] = new RegExp(`;; ${name} SECTION:\n([^]*?)(?:\n\n|\n?$)`).exec(text) ?? []
  return body
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith(';'))
    .map((line) => line.replace(/\s+(?:IN|CH)\s+/, ' ').replaceAll(/\s+/g, ' '))
}
