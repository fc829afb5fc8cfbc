/** One server with a bridge to a second one, which stands in for another registry. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, TestServer, type StartOptions } from '../../support/server.ts'
import type { Model } from './model.ts'
import { addUsers, type Round, type RuleSite } from './round.ts'

export class StandaloneSite implements RuleSite, AsyncDisposable {
  readonly stepsPerRound = 50
  readonly patienceMs: number
  readonly remote: TestServer
  readonly keys: ReadonlyMap<string, string>
  readonly #options: StartOptions
  #server: TestServer
  /** The model at the time of the last backup. */
  #saved: Model | undefined

  private constructor(
    server: TestServer,
    remote: TestServer,
    keys: ReadonlyMap<string, string>,
    options: StartOptions,
  ) {
    this.#server = server
    this.remote = remote
    this.keys = keys
    this.#options = options
    // Most rounds fail with the previous release, and would each wait for the whole time.
    this.patienceMs = this.isPreviousRelease ? 5_000 : 30_000
  }

  /** `command` is the `cairn` command of the previous release, to run it instead of this build. */
  static async start(command: string | undefined): Promise<StandaloneSite> {
    await using started = new AsyncDisposableStack()
    const remote = started.use(await TestServer.start({ command }))
    const settings = join(remote.folder, 'bridge.toml')
    writeFileSync(
      settings,
      `[bridge.old]\nurl = "${remote.url}"\ngrpc_port = ${remote.grpc}\n` +
        'import = ["none"]\nexport = ["*"]\n',
    )
    const options = { command, flags: ['-c', settings, '--dns.ttl=0s'] }
    const server = started.use(await TestServer.start(options))
    const site = new StandaloneSite(server, remote, await addUsers(server), options)
    started.move()
    return site
  }

  get servers(): readonly TestServer[] {
    return [this.#server]
  }

  get isPreviousRelease(): boolean {
    return this.#options.command !== undefined
  }

  /** A start costs more than a whole round of steps, so only every other round has one. */
  listEvents(seed: number): readonly ((round: Round) => Promise<void>)[] {
    if (seed % 4 === 0) return [(round) => this.#restart(round)]
    if (seed % 4 === 2) return [(round) => this.#backUp(round), (round) => this.#restore(round)]
    return []
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server[Symbol.asyncDispose]()
    await this.remote[Symbol.asyncDispose]()
  }

  get #backupFile(): string {
    return join(this.remote.folder, 'round.backup')
  }

  async #restart(round: Round): Promise<void> {
    round.note('the server restarts')
    await this.#server.stop()
    await this.#startAgain(round)
  }

  async #backUp(round: Round): Promise<void> {
    round.note('a backup is made')
    const response = await sendRequest(`${this.#server.url}/cairn/v1/backup`)
    if (!response.ok) throw new Error(`the backup failed: ${await response.text()}`)
    writeFileSync(this.#backupFile, await response.bytes())
    this.#saved = round.model.copy()
  }

  async #restore(round: Round): Promise<void> {
    round.note('the backup is restored')
    await this.#server.stop()
    const options = { command: this.#options.command, folder: this.#server.folder }
    const { code, stderr } = await runCairn(['restore', this.#backupFile, '--yes'], options)
    if (this.#saved !== undefined) round.model.restore(this.#saved)
    await this.#startAgain(round)
    if (code !== 0) throw new Error(`the restore failed: ${stderr}`)
  }

  /** Starts the server, with which the clients of ephemeral instances then register again. */
  async #startAgain(round: Round): Promise<void> {
    this.#server = await TestServer.start(this.#options, this.#server.folder)
    for (const [place, { isEnabled }] of round.model.registrations)
      if (place.isEphemeral) await round.api().register(place, isEnabled)
  }
}
