import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { DnsExplainResponse } from '../../src/api/dns.ts'
import type { ServiceResponse } from '../../src/api/services.ts'
import type { readCommand } from '../../src/app/cli/parse-command.ts'
import type { HttpFixture } from '../adapters/http/fixture.ts'

/** The command line and the server of one version. */
export interface Version {
  readonly readCommand: typeof readCommand
  readonly HttpFixture: typeof HttpFixture
}

export interface Step {
  /** The content of the file that `FILE` stands for. */
  readonly file?: string | undefined
  readonly argv: readonly string[]
}

export interface Outcome {
  /** The addresses of each DNS name. */
  readonly answers: Readonly<Record<string, string>>
  /** The extra names that a service declares, but that return another service. */
  readonly deadNames: readonly string[]
}

/** Commands that run in order on an empty server, and the DNS names to query after each. */
export interface Scenario<Each = Step> {
  readonly title: string
  readonly names: readonly string[]
  readonly steps: readonly Each[]
}

const HOST = { name: 'vm1', cores: 4 }
const BUILD = { version: '0.1.0', node: '26.0.0', platform: 'linux-x64' }

/** Yields the outcome of each step, or the output of a step that fails. */
export async function* play(
  version: Version,
  { names, steps }: Scenario,
): AsyncGenerator<Outcome | string, void> {
  await using fixture = new version.HttpFixture()
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-inputs-'))
  // Otherwise a registration would fail over to these members.
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const signal = Promise.withResolvers<true>()
  const jobs: Promise<number>[] = []
  const path = join(folder.path, 'services.toml')
  const run = async ({ file = '', argv: words }: Step): Promise<string | undefined> => {
    writeFileSync(path, file)
    const argv = words.map((word) => (word === 'FILE' ? path : word))
    const files = { readFile: () => '', listDirectory: () => [], baseDir: '' }
    const command = version.readCommand({ argv, env: {}, host: HOST, build: BUILD, ...files })
    if (command.kind !== 'job') return JSON.stringify(command)
    let output = ''
    const printed = Promise.withResolvers<number>()
    const writeStderr = (text: string): void => {
      output += text
      // A release that waits ends only if the simulated clock runs.
      if (text.startsWith('waiting for')) void fixture.whileTimePasses(job)
    }
    const write = (text: string): void => {
      writeStderr(text)
      // This command keeps running until the scenario ends.
      if (argv[0] === 'register' && !argv.includes('--persistent')) printed.resolve(0)
    }
    const server = { url, zone: 'nacos.', local: command, isServerKnown: true }
    const job: Promise<number> = command
      .job({ ...server, write, writeStderr, waitForSignal: () => signal.promise })
      .catch((error: unknown) => (writeStderr(String(error)), 1))
    jobs.push(job)
    return (await Promise.race([job, printed.promise])) === 0 ? undefined : output
  }
  try {
    for (const step of steps) yield (await run(step)) ?? (await observe(fixture, names))
  } finally {
    signal.resolve(true)
    await Promise.all(jobs)
  }
}

async function observe(fixture: HttpFixture, names: readonly string[]): Promise<Outcome> {
  const get = async <T>(path: string): Promise<Partial<T>> =>
    JSON.parse((await fixture.request(`GET /cairn/v1/${path}`)).text) as Partial<T>
  const answers: Record<string, string> = {}
  const deadNames: string[] = []
  fixture.clock.pass(10)
  for (const name of names) {
    const { answer = [] } = await get<DnsExplainResponse>(`dns/explain?name=_all.${name}.nacos`)
    answers[name] = answer
      .map(({ data }) => data)
      .toSorted()
      .join(' ')
    const { invalidMetadata = [] } = await get<ServiceResponse>(`service?serviceName=${name}`)
    for (const { key, message } of invalidMetadata) {
      if (message.includes('belongs to another service'))
        deadNames.push(key.replace('dns.name.', ''))
    }
  }
  return { answers, deadNames }
}
