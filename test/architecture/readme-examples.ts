/**
 * The examples in the user documentation are executed. Every fenced `sh` block needs a marker:
 *
 * - `test:start` starts the server, which must print "ready" and exit with 0 on SIGTERM. Flags for
 * the ports and the data directory are appended.
 * - `test:server needs="dig" expect="10.0.0.7"` runs against such a server, with its ports
 * substituted. It must exit with 0 and print the expected text. The blocks of one document share a
 * server and run in order.
 * - `test:register name="a.nacos" expect="10.0.0.7"` keeps running during the document's other
 * examples. The name must resolve to the address.
 * - `test:loop needs="curl" name="a.nacos" expect="10.0.0.7"` runs until it is killed. The name
 * must resolve to the address, also after the instance was deregistered.
 * - `test:skip because="..."` is not run and gives the reason.
 *
 * `test:file name="web.toml"` marks a `toml` or `text` block that the later `test:server` examples
 * can read. Those examples run in a temporary directory.
 *
 * `test:hosts addresses="10.0.0.11 10.0.0.12"` names hosts whose health checks must pass. In the
 * whole document, each becomes a loopback address with a web server.
 */
const KINDS = ['start', 'server', 'register', 'loop', 'skip'] as const

export interface Example {
  readonly kind: (typeof KINDS)[number] | 'unmarked'
  readonly line: number
  readonly script: string
  /** Programs that must be installed, or the example is skipped. */
  readonly needs: readonly string[]
  readonly expect: string
  /** The DNS name that a `register` or `loop` example keeps registered. */
  readonly name: string
}

const BLOCK = /(?:<!-- test:(\w+)([^>]*?)-->[ \t]*\n\s*)?^```sh\n([\s\S]*?)^```$/gm

export function parseExamples(markdown: string): readonly Example[] {
  return [...markdown.matchAll(BLOCK)].map((match) => {
    const [, kind, attributes = '', script = ''] = match
    return {
      kind: KINDS.find((candidate) => candidate === kind) ?? 'unmarked',
      line: markdown.slice(0, match.index).split('\n').length,
      script,
      needs: attributeOf(attributes, 'needs').split(' ').filter(Boolean),
      expect: attributeOf(attributes, 'expect'),
      name: attributeOf(attributes, 'name'),
    }
  })
}

function attributeOf(attributes: string, name: string): string {
  return new RegExp(`\\b${name}="([^"]*)"`).exec(attributes)?.[1] ?? ''
}

const FILE_BLOCK = /<!-- test:file name="([^"]+)" -->\s*^```(?:toml|text)\n([\s\S]*?)^```$/gm

/** Returns the latest content of each file that a document shows before a line, by file name. */
export function filesBefore(markdown: string, line: number): ReadonlyMap<string, string> {
  const blocks = markdown.split('\n', line).join('\n').matchAll(FILE_BLOCK)
  return new Map([...blocks].map(([, name = '', content = '']) => [name, content]))
}

/** Returns the loopback addresses that stand in for the hosts of a document's `test:hosts`. */
export function standInsOf(markdown: string): readonly string[] {
  return hostsOf(markdown).map(toLoopback)
}

/** Replaces those hosts with their stand-ins, which listen on the port number of the HTTP API. */
export function withStandIns(markdown: string): string {
  const hosts = hostsOf(markdown)
  return markdown.replaceAll(/\b(10\.0\.0\.\d+)(:\d+)?/g, (text, host: string, port?: string) => {
    if (!hosts.includes(host)) return text
    return port === undefined ? toLoopback(host) : `${toLoopback(host)}:8848`
  })
}

function hostsOf(markdown: string): readonly string[] {
  const [, attributes = ''] = /<!-- test:hosts([^>]*)-->/.exec(markdown) ?? []
  return attributeOf(attributes, 'addresses').split(' ').filter(Boolean)
}

function toLoopback(host: string): string {
  return host.replace(/^10\./, '127.')
}

/** Moves the instances of a service file to loopback, because the server checks their health. */
export function withLoopbackInstances(file: string, ports: ServerPorts): string {
  return withPorts(file, ports).replaceAll(/"10\.0\.0\.(\d+):\d+"/g, `"127.0.0.$1:${ports.http}"`)
}

export interface ServerPorts {
  readonly http: number
  readonly dns: number
}

/**
 * Replaces the default ports in a script with those of the test server. The MySQL port is replaced
 * too, so that a database health check connects to the test server.
 */
export function withPorts(script: string, { http, dns }: ServerPorts): string {
  return script
    .replaceAll(/\b(?:8848|3306)\b/g, String(http))
    .replaceAll(/\b9848\b/g, String(http + 1_000))
    .replaceAll(/(?<=^dig .*@127\.0\.0\.1) (?!-p )/gm, ' -p 5300 ')
    .replaceAll(/\b5300\b/g, String(dns))
}
