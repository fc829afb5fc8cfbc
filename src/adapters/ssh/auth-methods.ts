import type { AnyAuthMethod } from 'ssh2'
import { OrderedKeyAgent, readPublicKey, type IdentityOptions } from './agent-key-order.ts'
import { RETRY_PREFIX, type SecretPrompt, type KeyFiles } from './key-files.ts'
import type { HostConfig } from './ssh-config.ts'

/**
 * One SSH authentication method to try. It is skipped unless `kind` is among the methods that the
 * server accepts.
 */
interface AuthAttempt {
  readonly kind: 'none' | 'publickey' | 'keyboard-interactive' | 'password'
  /** Builds the ssh2 authentication method. Returns undefined if it is unavailable. */
  readonly create: () => Promise<AnyAuthMethod | undefined>
}

const TRIES = 3
const PASSWORD = 'a password'

/** Steps through the SSH authentication methods for one server, in the same order as `ssh`. */
export class SshAuthenticator {
  /** Human-readable descriptions of the credentials tried so far. */
  readonly tried: string[] = []
  /**
   * The public keys offered so far, in base64. Like `ssh`, Cairn offers a key only once, because
   * each offer counts toward the server's `MaxAuthTries`.
   */
  readonly #offered = new Set<string>()
  readonly #attempts: Iterator<AuthAttempt>

  constructor(config: HostConfig, keys: KeyFiles, promptSecret: SecretPrompt) {
    this.#attempts = this.#generateAttempts(config, keys, promptSecret)
  }

  /**
   * Returns the next SSH authentication method to try, or undefined if none is left. `kinds` lists
   * the method types that the server still accepts, such as `publickey`; it is undefined on the
   * first call.
   */
  async next(kinds: readonly string[] | undefined): Promise<AnyAuthMethod | undefined> {
    for (;;) {
      const { value, done } = this.#attempts.next()
      if (done === true) return undefined
      if (kinds?.includes(value.kind) === false) continue
      const method = await value.create()
      if (method !== undefined) return method
    }
  }

  *#generateAttempts(
    config: HostConfig,
    keys: KeyFiles,
    promptSecret: SecretPrompt,
  ): Generator<AuthAttempt, undefined> {
    const { user: username } = config
    const prompt = `Password for ${username} on ${config.host}`
    yield { kind: 'none', create: () => Promise.resolve({ type: 'none', username }) }
    for (const kind of config.methods) {
      if (kind === 'publickey') yield* this.#keyAttempts(config, keys)
      if (kind === 'password') yield* this.#passwordAttempts(username, prompt, promptSecret)
      if (kind === 'keyboard-interactive') {
        const method = this.#keyboardInteractive(username, prompt, promptSecret)
        yield { kind, create: () => Promise.resolve(method) }
      }
    }
    return undefined
  }

  *#keyAttempts(config: HostConfig, keys: KeyFiles): Generator<AuthAttempt> {
    const { user: username, agent, keyFiles } = config
    if (agent !== undefined) {
      const choice = { files: keyFiles, isIdentitiesOnly: config.isIdentitiesOnly }
      yield { kind: 'publickey', create: () => this.#fromAgent(username, agent, choice) }
    }
    for (const file of keyFiles) {
      yield { kind: 'publickey', create: () => this.#fromFile(username, file, keys) }
    }
  }

  *#passwordAttempts(
    username: string,
    prompt: string,
    promptSecret: SecretPrompt,
  ): Generator<AuthAttempt> {
    for (let i = 0; i < TRIES; i++) {
      yield {
        kind: 'password',
        create: async () => {
          const isRetry = this.tried.includes(PASSWORD)
          const password = await promptSecret(isRetry ? `${RETRY_PREFIX}${prompt}` : prompt)
          if (password === undefined || password === '') return undefined
          this.#recordTried(PASSWORD)
          return { type: 'password', username, password }
        },
      }
    }
  }

  async #fromAgent(
    username: string,
    path: string,
    choice: IdentityOptions,
  ): Promise<AnyAuthMethod | undefined> {
    const agent = await OrderedKeyAgent.open(path, choice)
    const publicKeys = await agent.list()
    for (const key of publicKeys) this.#offered.add(key)
    const count = publicKeys.length
    if (count === 0) return undefined
    this.#recordTried(`${count} ${count === 1 ? 'key' : 'keys'} from ssh-agent`)
    return { type: 'agent', username, agent }
  }

  async #fromFile(
    username: string,
    file: string,
    keys: KeyFiles,
  ): Promise<AnyAuthMethod | undefined> {
    const publicKey = await readPublicKey(file)
    if (publicKey !== undefined && this.#offered.has(publicKey)) return undefined
    const key = await keys.read(file)
    if (key === undefined) return undefined
    if (key instanceof Error) {
      this.#recordTried(`${file} (${key.message})`)
      return undefined
    }
    if (publicKey !== undefined) this.#offered.add(publicKey)
    this.#recordTried(file)
    return { type: 'publickey', username, key }
  }

  #keyboardInteractive(username: string, label: string, promptSecret: SecretPrompt): AnyAuthMethod {
    return {
      type: 'keyboard-interactive',
      username,
      prompt: (_name, _instructions, _language, prompts, finish) => {
        void (async () => {
          const answers: string[] = []
          for (const { prompt } of prompts) {
            const text = /^password:?\s*$/i.test(prompt) ? label : `${label}: ${prompt.trim()}`
            answers.push((await promptSecret(text)) ?? '')
          }
          if (answers.some((answer) => answer !== '')) this.#recordTried(PASSWORD)
          finish(answers)
          // A user who aborts this prompt is prompted again by the next method, which then aborts
          // the login.
        })().catch(() => finish([]))
      },
    }
  }

  #recordTried(description: string): void {
    if (!this.tried.includes(description)) this.tried.push(description)
  }
}
