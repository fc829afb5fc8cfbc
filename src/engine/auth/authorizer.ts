/**
 * Decides whether a request is allowed, and issues the grant that proves it. Both are in one file,
 * because then no other code can construct a grant.
 */
import type { Author } from '../../core/config/state.ts'
import { ANONYMOUS, OPERATOR_ACCOUNT, type AccountName } from '../../core/auth/ids.ts'
import { parseApiKey } from '../../core/auth/api-keys.ts'
import type { RequiredPermission } from '../../core/auth/permissions.ts'
import {
  hasRecordRight,
  hasPermissions,
  isPermitted,
  isPermittedOnRecord,
  canAccessNamespace,
  isPermittedOnAny,
  NO_PERMISSIONS,
  mergePermissions,
  type EffectivePermissions,
  permittedServices,
} from '../../core/auth/roles.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { ignore, type CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { clientNetworkOf } from '../../kernel/ip.ts'
import type { AccessLog } from './access-log.ts'
import type { MaybePromise } from '../store/store-client.ts'
import { TokenBucket } from '../../kernel/token-bucket.ts'
import type { EngineClock } from '../ports.ts'
import type { Deliveries } from '../push-delivery.ts'
import { checkLoaded, type LoadChecks } from './check-loaded.ts'
import {
  AUTH_FAILURE_MESSAGES,
  bindAccount,
  NO_CREDENTIALS,
  type Credentials,
  type AuthFailure,
  type RequestIdentity,
  type Authenticator,
} from './authenticator.ts'
import { AccessDeniedError, DelayedDenials } from './delayed-denials.ts'
import type { DeniedHeartbeats } from './denied-heartbeats.ts'
import { stalledRequestError, type StallDetector } from '../time/stall-detector.ts'
import {
  describeResource,
  summarizeAction,
  allows,
  WRITE_ACTIONS,
  type Action,
  type WriteService,
} from './actions.ts'
import type { DenialAudit } from './denial-audit.ts'
import type { ServiceScope } from '../../core/registry/rules/scopes.ts'
import type { Credential } from '../../core/auth/credential.ts'
import type { WriteCondition } from '../store/write-condition.ts'

/**
 * The sender of a request. Also holds the data needed to detect that this server process was paused
 * (stalled) after the request was sent.
 */
interface RequestOrigin {
  readonly address: string
  readonly credentials: Credentials
  /**
   * The number of long pauses (stalls) that this server process had gone through when the request
   * was sent. If the number is higher now, the request is stale.
   */
  readonly sentAfter: number
  /** See `StallDetector.watchRequest`. */
  readonly isAbandoned?: (() => boolean) | undefined
  /** Detects process stalls. Undefined if the request can never be stale. */
  readonly stalls: StallDetector | undefined
  /** Returns true if the request's browser session has ended. Absent if there is no session. */
  readonly isSessionEnded?: RequestIdentity['isSessionEnded']
  /** See `WriteContext.condition`. */
  readonly condition?: WriteCondition | undefined
}

/** The account on whose behalf a request runs, and the password or key that proved it. */
type Principal = Pick<RequestIdentity, 'account' | 'credential'>

const ANONYMOUS_PRINCIPAL: Principal = { account: ANONYMOUS }

type PermissionLookup = (
  account: AccountName,
  credential?: Credential,
  mayBeOutdated?: boolean,
) => EffectivePermissions

/**
 * Proof that a request is authorized. Only this file can construct a grant, and its private fields
 * prevent a look-alike object from passing the type check.
 */
class AccessGrant<W extends Action> {
  readonly #action: W
  readonly #permissionsOf: PermissionLookup
  readonly #origin: RequestOrigin
  readonly #credential: Credential | undefined
  readonly account: AccountName

  constructor(
    action: W,
    origin: RequestOrigin,
    { account, credential }: Principal,
    permissionsOf: PermissionLookup,
  ) {
    this.#action = action
    this.#origin = origin
    this.account = account
    this.#credential = credential
    this.#permissionsOf = permissionsOf
  }

  /** The request's source address. Empty for an internal operation. */
  get address(): string {
    return this.#origin.address
  }

  /** The client's IPv4 address or IPv6 network, used as the key for per-client limits. */
  get client(): string {
    return clientNetworkOf(this.address)
  }

  /**
   * The authorized action. Engine operations take their target from this action, so they cannot
   * touch a resource that was not authorized.
   */
  get action(): W {
    return this.#action
  }

  /** A key shared by all grants with the same account, namespace and mode (read or write). */
  get kind(): string {
    const { does, namespace = '' } = summarizeAction(this.#action)
    return `${this.account} ${does} ${namespace}`
  }

  /** Whether the granted action is still permitted to a password or key that still works. */
  get isValid(): boolean {
    return this.#holds(false, (permissions, account) => allows(permissions, this.#action, account))
  }

  /** Like `isValid`, but accepts an outdated credential. Checked before each push to a client. */
  get allowsPush(): boolean {
    return this.#holds(true, (permissions, account) => allows(permissions, this.#action, account))
  }

  /** Applies `test` to the credential of the request, and to the latest one of its connection. */
  #holds(
    mayBeOutdated: boolean,
    test: (permissions: EffectivePermissions, account: AccountName) => boolean,
  ): boolean {
    if (this.#origin.isSessionEnded?.() === true) return false
    const { account } = this
    if (test(this.#permissionsOf(account, this.#credential, mayBeOutdated), account)) return true
    const later = this.#origin.credentials.client
    if (later === undefined) return false
    later.isReliedOn = true
    return test(this.#permissionsOf(later.account, later.credential, mayBeOutdated), later.account)
  }

  get isAdmin(): boolean {
    return this.#permissions.isAdmin
  }

  /** Whether the caller is anonymous on a server that requires authentication. */
  get isUnprivileged(): boolean {
    return this.account === ANONYMOUS && !this.isAdmin
  }

  /**
   * Returns the author to record for a change, normally the account name. Anonymous callers and
   * callers with the operator key have no personal account, so `reportedName` from the request is
   * used for them.
   */
  authorOf(reportedName: string): Author {
    const isNamed = this.account !== ANONYMOUS && this.account !== OPERATOR_ACCOUNT
    return { user: isNamed ? this.account : reportedName, address: this.address }
  }

  /**
   * Returns true if the caller also has the given permission. Bulk requests check each item this
   * way.
   */
  may(required: RequiredPermission): boolean {
    return isPermitted(this.#permissions, required)
  }

  /** Like `may`, but judges the credentials as `allowsPush` does. Checked before each push. */
  mayStill(required: RequiredPermission): boolean {
    return this.#holds(true, (permissions) => isPermitted(permissions, required))
  }

  /** Returns true if the caller may access a DNS name, or with `isBelow`, all names below it. */
  mayAccessRecords(verb: RequiredPermission['verb'], name: string, isBelow: boolean): boolean {
    return isPermittedOnRecord(this.#permissions, verb, name, isBelow)
  }

  mayAccessSomeRecords(verb: RequiredPermission['verb']): boolean {
    return hasRecordRight(this.#permissions, verb)
  }

  serviceScopes(verb: RequiredPermission['verb']): readonly ServiceScope[] {
    return permittedServices(this.#permissions, verb)
  }

  /** Returns a grant for one service of a bulk request, or undefined if it is not permitted. */
  toWrite(service: ServiceRef): Grant<WriteService> | undefined {
    if (!this.may({ verb: 'write', subject: 'naming', ...service })) return undefined
    const caller = { account: this.account, credential: this.#credential }
    return new AccessGrant({ action: 'write', service }, this.#origin, caller, this.#permissionsOf)
  }

  get condition(): WriteCondition | undefined {
    return this.#origin.condition
  }

  /** Returns the same grant, all of whose writes to the store depend on `condition`. */
  onCondition(condition: WriteCondition | undefined): Grant<W> {
    return this.#withOrigin({ ...this.#origin, condition })
  }

  /**
   * Returns the grant of a request whose client is still waiting for it, long after it was sent.
   * Past stalls then no longer make the request stale, but the client's departure does at once.
   */
  renew(hasLeft: () => boolean): Grant<W> {
    const sentAfter = this.#origin.stalls?.lastStall() ?? Infinity
    return this.#withOrigin({ ...this.#origin, sentAfter, isAbandoned: hasLeft })
  }

  #withOrigin(origin: RequestOrigin): Grant<W> {
    const caller = { account: this.account, credential: this.#credential }
    return new AccessGrant(this.#action, origin, caller, this.#permissionsOf)
  }

  /** Returns the permissions that the caller would have if it could write whatever it may read. */
  get permissionsAsWriter(): EffectivePermissions {
    const own = this.#permissions
    return {
      ...own,
      permissions: Array.from(own.permissions, (it) => ({ ...it, write: it.write || it.read })),
    }
  }

  mayEnter(namespace: NamespaceId): boolean {
    return canAccessNamespace(this.#permissions, namespace)
  }

  /** Returns true if the caller has the permission for at least one resource in the namespace. */
  maySome(required: Pick<RequiredPermission, 'verb' | 'subject' | 'namespace'>): boolean {
    return isPermittedOnAny(this.#permissions, required)
  }

  /** Whether this process may have stalled since the request was sent, or its client has left. */
  get isStale(): boolean {
    const { sentAfter, stalls, isAbandoned } = this.#origin
    return stalls !== undefined && (sentAfter < stalls.lastStall() || isAbandoned?.() === true)
  }

  /** Throws `late` if the request is stale. */
  checkFresh(): void {
    if (this.isStale) throw stalledRequestError()
  }

  get #permissions(): EffectivePermissions {
    return this.#permissionsOf(this.account)
  }

  /**
   * The account that the connection authenticated as after this grant was issued. Undefined if it
   * is unchanged.
   */
  get laterAccount(): AccountName | undefined {
    const laterAccount = this.#origin.credentials.client?.account
    return laterAccount === this.account ? undefined : laterAccount
  }
}

/**
 * Proof that a request is authorized for an action. Engine operations take it as a parameter, so
 * they cannot be called without authorization.
 */
export type Grant<W extends Action> = AccessGrant<W>

const ALL_PERMISSIONS: EffectivePermissions = { isAdmin: true, roles: new Set(), permissions: [] }

/**
 * Creates a grant with full access for internal operations. Protocol servers must not import this
 * function.
 */
export function internalGrant<W extends Action>(
  action: W,
  address: string = '',
  account: AccountName = ANONYMOUS,
): Grant<W> {
  return verifiedGrant(action, { address, stalls: undefined }, account, ALL_PERMISSIONS)
}

/** Creates a grant for a caller that the engine has identified without an account. */
export function verifiedGrant<W extends Action>(
  action: W,
  source: Pick<RequestOrigin, 'address' | 'stalls' | 'isAbandoned'>,
  account: AccountName,
  permissions: EffectivePermissions,
): Grant<W> {
  const origin = { ...source, credentials: NO_CREDENTIALS, sentAfter: Infinity }
  return new AccessGrant(action, origin, { account }, () => permissions)
}

function rejectStaleWrite<W extends Action>(grant: Grant<W>): Grant<W> {
  const isFenced = WRITE_ACTIONS.has(grant.action.action) && !('heartbeatAt' in grant.action)
  if (isFenced) grant.checkFresh()
  return grant
}

const ACCESS_KEY_ADVICE =
  ' Cairn does not support accessKey and secretKey: set username and password instead'

/**
 * All pairs of protocol and denial reason. Counters start at zero so that the first denial shows as
 * an increase.
 */
const REASONS = ['http', 'grpc'].flatMap((front) => {
  const reasons = [...Object.keys(AUTH_FAILURE_MESSAGES), 'no_right', 'no_tls']
  return reasons.map((reason) => `${front} ${reason}`)
})

export interface AuthorizerDeps {
  readonly accounts: {
    permissionsOf(name: AccountName): EffectivePermissions
    /** Called after accounts, roles or permissions change. */
    onChange: (() => void) | undefined
  }
  readonly logins: Pick<Authenticator, 'identify' | 'judge'>
  readonly credentialClients: { record(caller: Principal, address: string, program: string): void }
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly stalls: StallDetector
  readonly load: LoadChecks
  readonly deliveries: Pick<Deliveries, 'retryRefused'>
  /** Log of requests that were allowed only through the permissions of `anonymous`. */
  readonly anonymousLog: Pick<AccessLog, 'record' | 'onBeforeList'>
  /** Log of denied requests. */
  readonly deniedLog: Pick<AccessLog, 'record'>
  readonly denialAudit: Pick<DenialAudit, 'logRequest'>
  readonly deniedHeartbeats: Pick<DeniedHeartbeats, 'record'>
}

/** A grant that stays in use while a client's connection is open, such as a subscription. */
export interface LongLivedGrant {
  readonly grant: Grant<Action>
  readonly program: string
}

/** The denials that a client receives without delay in one burst. Further ones are delayed. */
const DENIAL_BURST = 20
const DENIAL_REFILL_MS = 2_000
const DENIED_CLIENTS_MAX = 20_000
const NO_DELAY = millis(0)
const DENIAL_DELAY = millis(1_000)
/** The longest usual interval between two scrapes of the metrics. */
const SCRAPE_INTERVAL_MAX_MS = 120_000

/** Makes all authorization decisions and issues grants. */
export class Authorizer {
  readonly #deps: AuthorizerDeps
  readonly #denialCounts = new Map<string, number>(REASONS.map((reason) => [reason, 0]))
  readonly #denialBucket = new TokenBucket(DENIAL_BURST, DENIAL_REFILL_MS, DENIED_CLIENTS_MAX)
  #refusedScraper = { address: '', at: -Infinity }

  /** Denied requests whose error response is being delayed. */
  readonly delayedDenials: DelayedDenials

  constructor(deps: AuthorizerDeps) {
    this.#deps = deps
    this.delayedDenials = new DelayedDenials(deps.clock)
    deps.accounts.onChange = () => {
      this.delayedDenials.recheck()
      deps.deliveries.retryRefused()
    }
  }

  /** The number of denied requests, by protocol and reason. */
  get denialCounts(): readonly (readonly [front: string, reason: string, count: number])[] {
    return [...this.#denialCounts].map(([key, count]) => {
      const [front = '', reason = ''] = key.split(' ')
      return [front, reason, count]
    })
  }

  /** The address that has recently requested the metrics with a revoked or unknown key. */
  get refusedScraper(): string | undefined {
    const { address, at } = this.#refusedScraper
    return this.#deps.clock.now() - at < SCRAPE_INTERVAL_MAX_MS ? address : undefined
  }

  /** Returns true if the account itself may read the metrics, which then show it every name. */
  maySeeAllMetrics(account: AccountName): boolean {
    return this.#hasOwnPermission({ action: 'metrics' }, account)
  }

  /** Returns true if the public metrics page may show the name of a service or a namespace. */
  mayNameInMetrics(subject: ServiceRef | NamespaceId): boolean {
    const anonymous = this.#permissionsOf(ANONYMOUS)
    return typeof subject === 'string'
      ? canAccessNamespace(anonymous, subject)
      : allows(anonymous, { action: 'read', service: subject }, ANONYMOUS)
  }

  /**
   * Authorizes a request. Returns a promise only if a password must be verified. Fails with
   * `permission_denied`, or with `overloaded` if no decision is possible now. A write fails with
   * `late` if this server process was paused after the request was sent. `sentAfter` is the number
   * of such pauses before the request was sent. Fails with `unavailable` if the action needs saved
   * instances that are not loaded yet.
   */
  authorize<W extends Action>(
    action: W,
    address: string,
    credentials: Credentials = NO_CREDENTIALS,
    sentAfter: number = Infinity,
    isAbandoned?: () => boolean,
  ): MaybePromise<Grant<W>> {
    const { stalls, load } = this.#deps
    checkLoaded(action, load)
    const origin = { address, credentials, sentAfter, isAbandoned, stalls }
    const identity = this.#deps.logins.identify(credentials, clientNetworkOf(address))
    if (!(identity instanceof Promise)) return this.#decide(action, origin, identity)
    // Anonymous permissions need no password check. Its result identifies later requests.
    if (
      action.action !== 'know_oneself' &&
      !(action.action === 'metrics' && hasApiKey(credentials)) &&
      allows(this.#permissionsOf(ANONYMOUS), action, ANONYMOUS)
    ) {
      const client = credentials.client ?? { account: ANONYMOUS }
      const onIdentified = (caller: Principal): void => {
        if (bindAccount(client, caller)) this.#deps.deliveries.retryRefused()
        this.#deps.credentialClients.record(caller, address, credentials.program)
        this.#recordAnonymousAccess(action, origin, caller.account)
      }
      identity.then(onIdentified).catch(ignore)
      const withClient = { ...origin, credentials: { ...credentials, client } }
      return rejectStaleWrite(
        new AccessGrant(action, withClient, ANONYMOUS_PRINCIPAL, this.#permissionsOf),
      )
    }
    return identity.then((resolved) => this.#decide(action, origin, resolved))
  }

  /**
   * Returns true if the sender is untrusted. A logged-in sender is trusted if its account has any
   * permission. An anonymous sender is trusted if anonymous clients may write. Called before a
   * large body is read, so credentials in the body are not considered.
   */
  isStranger(address: string, credentials: Credentials): boolean {
    const identity = this.#deps.logins.identify(credentials, clientNetworkOf(address))
    if (identity instanceof Promise) identity.catch(ignore)
    else if (identity.account !== ANONYMOUS)
      return !hasPermissions(this.#permissionsOf(identity.account))
    const { isAdmin, permissions } = this.#permissionsOf(ANONYMOUS)
    return !isAdmin && !permissions.some(({ write }) => write)
  }

  /**
   * Rejects a request early, before its large body is read, if its token carries no permissions at
   * all. Throws the same error as `authorize` would.
   */
  checkToken(address: string, credentials: Credentials): void {
    const { token, hasSession = false } = credentials
    if (token === '' || hasSession) return
    const identity = this.#deps.logins.identify(credentials, clientNetworkOf(address))
    if (identity instanceof Promise || hasPermissions(this.#permissionsOf(identity.account))) return
    const { account, fault } = identity
    this.#deps.denialAudit.logRequest(account, address, 'upload', fault ?? 'no_right')
    throw this.#deny(credentials, fault)
  }

  /**
   * Keeps long-lived anonymous access, such as subscriptions and registrations, in the anonymous
   * access log. The grants from `listGrants` are recorded again whenever the log is read, because
   * their clients may send no request for days.
   */
  trackLongLivedGrants(listGrants: () => Iterable<LongLivedGrant>): void {
    this.#deps.anonymousLog.onBeforeList(() => {
      for (const { grant, program } of listGrants()) {
        const { action, address, account, laterAccount = account } = grant
        if (this.#hasOwnPermission(action, account)) continue
        this.#recordAnonymousAccess(action, { address, credentials: { program } }, laterAccount)
      }
    })
  }

  /**
   * Returns how long to delay the error response to a denied request from this address. The delay
   * slows down clients that retry immediately.
   */
  denialDelay(address: string): Millis {
    const isQuick = this.#denialBucket.take(clientNetworkOf(address), this.#deps.clock.now())
    return isQuick ? NO_DELAY : DENIAL_DELAY
  }

  #decide<W extends Action>(action: W, origin: RequestOrigin, identity: RequestIdentity): Grant<W> {
    const { account, fault, isSessionEnded } = identity
    const effective = isSessionEnded === undefined ? origin : { ...origin, isSessionEnded }
    if (bindAccount(effective.credentials.client, identity)) this.#deps.deliveries.retryRefused()
    if (isSessionEnded === undefined)
      this.#deps.credentialClients.record(identity, origin.address, origin.credentials.program)
    // As `anonymous`, a scraper would get no names, and so report their outages as resolved.
    const isBadMetricsKey =
      action.action === 'metrics' &&
      fault !== undefined &&
      !this.#permissionsOf(ANONYMOUS).isAdmin &&
      hasApiKey(origin.credentials)
    if (isBadMetricsKey)
      this.#refusedScraper = { address: origin.address, at: this.#deps.clock.now() }
    const isAllowedNow = (): boolean =>
      !isBadMetricsKey && allows(this.#permissionsOf(account), action, account)
    if (isAllowedNow()) {
      this.#recordAnonymousAccess(action, effective, account)
      return rejectStaleWrite(new AccessGrant(action, effective, identity, this.#permissionsOf))
    }
    const { address, credentials } = effective
    const record = { address, program: credentials.program, account, ...summarizeAction(action) }
    const reason = fault ?? 'no_right'
    const why = reason === 'none' && credentials.hasAccessKey === true ? 'access_key' : reason
    const resource = describeResource(action)
    this.#deps.deniedLog.record({ ...record, why, resource }, this.#deps.clock.wall())
    this.#deps.deniedHeartbeats.record(action, reason)
    const subject = `${action.action} ${record.namespace ?? ''}`.trim()
    this.#deps.denialAudit.logRequest(account, address, subject, reason)
    throw this.#deny(credentials, fault, isAllowedNow)
  }

  /** Counts a denial that was decided outside this class, such as a rejected login. */
  countDenial(front: Credentials['front'], fault: AuthFailure | 'no_right' | 'no_tls'): void {
    const key = `${front} ${fault}`
    this.#denialCounts.set(key, (this.#denialCounts.get(key) ?? 0) + 1)
  }

  #deny(
    { front, hasSession, hasAccessKey }: Credentials,
    fault: AuthFailure | undefined,
    isAllowedNow: () => boolean = () => false,
  ): CairnError {
    this.countDenial(front, fault ?? 'no_right')
    const reason = fault === undefined ? 'authorization failed!' : AUTH_FAILURE_MESSAGES[fault]
    // A browser must sign in again, whereas a Nacos client expects a permission error.
    const isSignedOut = fault !== undefined && hasSession === true
    const code = isSignedOut ? 'unauthenticated' : 'permission_denied'
    const advice = fault === 'none' && hasAccessKey === true ? ACCESS_KEY_ADVICE : ''
    return new AccessDeniedError(code, reason + advice, isAllowedNow)
  }

  /**
   * Returns an account's permissions combined with those of `anonymous`, which every caller has.
   * Only the latter remain if the credential no longer counts.
   */
  readonly #permissionsOf: PermissionLookup = (account, credential, mayBeOutdated = false) => {
    if (account === OPERATOR_ACCOUNT) return ALL_PERMISSIONS
    const everybody = this.#deps.accounts.permissionsOf(ANONYMOUS)
    if (account === ANONYMOUS || everybody.isAdmin) return everybody
    const state = credential && this.#deps.logins.judge(account, credential)
    if (state === 'revoked' || (state === 'outdated' && !mayBeOutdated)) return everybody
    return mergePermissions(this.#deps.accounts.permissionsOf(account), everybody)
  }

  /** Returns true if the account itself has the permission, without relying on `anonymous`. */
  #hasOwnPermission(action: Action, account: AccountName): boolean {
    if (account === OPERATOR_ACCOUNT) return true
    const own = account === ANONYMOUS ? NO_PERMISSIONS : this.#deps.accounts.permissionsOf(account)
    return allows(own, action, account)
  }

  /** Records the request in the anonymous access log if it is allowed only through `anonymous`. */
  #recordAnonymousAccess(
    action: Action,
    { address, credentials }: RequestSource,
    account: AccountName,
  ): void {
    if (action.action === 'metrics' || this.#hasOwnPermission(action, account)) return
    const { program } = credentials
    const { namespace, does } = summarizeAction(action)
    const record = { address, program, account, namespace, does }
    this.#deps.anonymousLog.record(record, this.#deps.clock.wall())
  }
}

interface RequestSource {
  readonly address: string
  readonly credentials: Pick<Credentials, 'program'>
}

function hasApiKey({ token, password }: Credentials): boolean {
  return parseApiKey(token || password) !== undefined
}
