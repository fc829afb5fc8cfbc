import { credentialIdOf, keyIdOf, type Credential } from '../../core/auth/credential.ts'
import type { AccountName } from '../../core/auth/ids.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import { asObjects, asString, parseJson, requireNumber } from '../../kernel/json.ts'
import type { EngineClock } from '../ports.ts'
import { PROGRAM_LENGTH_MAX, type AccessLogPeers } from './access-log.ts'
import type { AdminAction } from './actions.ts'
import type { Authenticator, ConnectionIdentity } from './authenticator.ts'
import type { Grant } from './authorizer.ts'

const TOPIC = 'credential-clients'
const CREDENTIALS_MAX = 10_000
/** The limit applies to each credential, so that a busy one cannot make another look unused. */
const ADDRESSES_MAX = 20

interface CredentialClient {
  readonly account: string
  /** The ID of the API key, or '' for the password. */
  readonly key: string
  readonly address: string
  readonly program: string
  /** The wall-clock time of the last use. An open connection counts as a use. */
  readonly at: number
}

interface CredentialUse {
  readonly account: AccountName
  readonly credential: Credential
  readonly byAddress: Map<string, { readonly program: string; at: number }>
}

interface OpenConnection {
  readonly address: string
  readonly identity: ConnectionIdentity
  readonly setup: { readonly version: string } | undefined
}

interface CredentialClientsDeps {
  readonly accounts: { readonly isOpen: boolean }
  readonly logins: Pick<Authenticator, 'judge' | 'replacedClients'>
  readonly clock: Pick<EngineClock, 'wall'>
  readonly queries: AccessLogPeers | undefined
}

/** Remembers in memory which clients use each password and API key. */
export class CredentialClients {
  readonly #deps: CredentialClientsDeps
  readonly #uses = new Map<string, CredentialUse>()
  #connections: Iterable<OpenConnection> = []

  constructor(deps: CredentialClientsDeps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, (user) => JSON.stringify(this.#listLocal(user)))
  }

  /** Takes the live set of gRPC connections, whose clients may send no request for days. */
  track(connections: Iterable<OpenConnection>): void {
    this.#connections = connections
  }

  /** Records a use. Called for every request. */
  record({ account, credential }: ConnectionIdentity, address: string, program: string): void {
    if (credential === undefined) return
    const id = credentialIdOf(credential)
    let use = this.#uses.get(id)
    if (use === undefined) {
      use = { account, credential, byAddress: new Map() }
      evictOldest(this.#uses.set(id, use), CREDENTIALS_MAX)
    }
    const at = this.#deps.clock.wall()
    const known = use.byAddress.get(address)
    if (known === undefined) {
      use.byAddress.set(address, { program: program.slice(0, PROGRAM_LENGTH_MAX), at })
      evictOldest(use.byAddress, ADDRESSES_MAX)
    } else known.at = at
  }

  /** Returns the addresses of the running applications whose credential has ended, by user. */
  listOutdated(): ReadonlyMap<string, ReadonlySet<string>> {
    const { accounts, logins } = this.#deps
    const outdated = new Map<string, Set<string>>()
    if (accounts.isOpen) return outdated
    const add = (account: string, address: string): unknown =>
      outdated.getOrInsertComputed(account, () => new Set()).add(address)
    for (const [account, address] of logins.replacedClients) add(account, address)
    for (const { address, identity } of this.#connections) {
      const { account, credential } = identity
      if (credential && logins.judge(account, credential) !== 'valid') add(account, address)
    }
    return outdated
  }

  /** Returns the clients of `user` on all members, newest first. An empty name means all users. */
  async list(
    _grant: Grant<AdminAction>,
    user: string,
  ): Promise<{
    readonly clients: readonly CredentialClient[]
    readonly silent: readonly string[]
  }> {
    const { answers = [], silent = [] } = (await this.#deps.queries?.query(TOPIC, user)) ?? {}
    const all = [...this.#listLocal(user), ...answers.flatMap(parseClients)]
    const latest = new Map<string, CredentialClient>()
    for (const client of all.toSorted((a, b) => b.at - a.at))
      latest.getOrInsert(`${client.account} ${client.key} ${client.address}`, client)
    return { clients: [...latest.values()], silent }
  }

  #listLocal(user: string): readonly CredentialClient[] {
    for (const { identity, address, setup } of this.#connections)
      this.record(identity, address, setup?.version ?? '')
    const uses = [...this.#uses.values()].filter(({ account, credential }) => {
      if (user !== '' && account !== user) return false
      const state = this.#deps.logins.judge(account, credential)
      return state === 'valid' || (state === 'outdated' && keyIdOf(credential) !== undefined)
    })
    // A response has at most `CREDENTIALS_MAX` rows, and at least one for each credential.
    const share = Math.floor(CREDENTIALS_MAX / uses.length)
    return uses.flatMap(({ account, credential, byAddress }) => {
      const key = keyIdOf(credential) ?? ''
      const rows = Array.from(byAddress, ([address, last]) => ({ account, key, address, ...last }))
      return rows.toSorted((a, b) => b.at - a.at).slice(0, share)
    })
  }
}

function parseClients(text: string): readonly CredentialClient[] {
  return asObjects<CredentialClient>(parseJson(text)).map((json) => ({
    account: asString(json.account),
    key: asString(json.key),
    address: asString(json.address),
    program: asString(json.program),
    at: requireNumber(json.at),
  }))
}
