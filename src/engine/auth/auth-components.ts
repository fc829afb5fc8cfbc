import type { Millis } from '../../kernel/brand.ts'
import { Authorizer } from './authorizer.ts'
import { ClusterAccessLog } from './cluster-access-log.ts'
import { DeniedHeartbeats } from './denied-heartbeats.ts'
import { AccessLog, type AccessLogPeers } from './access-log.ts'
import { AccountAdmin } from './account-admin.ts'
import { Accounts } from './accounts.ts'
import type { Audit } from './audit.ts'
import type { Registry } from '../registry/registry.ts'
import type { Deliveries } from '../push-delivery.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { DenialAudit } from './denial-audit.ts'
import { Authenticator } from './authenticator.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { EnginePorts } from '../ports.ts'
import { AnonymousAccess } from './anonymous-access.ts'
import type { ConsoleSessionLimits } from '../../core/auth/console-sessions.ts'
import { Sessions } from './sessions.ts'
import { PlainClients } from './plain-clients.ts'
import { CredentialClients } from './credential-clients.ts'

export interface AuthSettings {
  /** Lifetime of a client login. See `Sessions`. */
  readonly loginMs?: Millis
  readonly consoleSession?: ConsoleSessionLimits
}

/** The parts of the engine that identify, authorize and record the senders of requests. */
export interface AuthComponents {
  readonly access: Authorizer
  /**
   * Log of recent requests that were allowed only because of the permissions granted to anonymous
   * callers.
   */
  readonly anonymousLog: ClusterAccessLog
  /** Recent requests that were denied. */
  readonly deniedLog: ClusterAccessLog
  readonly credentialClients: CredentialClients
  readonly plainClients: PlainClients
  readonly denialAudit: DenialAudit
  readonly deniedHeartbeats: DeniedHeartbeats
  readonly audit: Audit
  readonly accounts: Accounts
  readonly accountAdmin: AccountAdmin
  readonly sessions: Sessions
  readonly logins: Pick<Authenticator, 'operatorKey' | 'expiredClients' | 'counts'>
  readonly anonymousAccess: AnonymousAccess
}

interface AuthDeps {
  readonly durable: StoreClient
  readonly audit: Audit
  readonly stalls: StallDetector
  readonly denialAudit: DenialAudit
  readonly queries: AccessLogPeers | undefined
  readonly load: Registry['load']
  readonly deliveries: Deliveries
}

/** Creates and wires the components. */
export function createAuth(
  ports: EnginePorts,
  deps: AuthDeps,
  { loginMs, consoleSession }: AuthSettings,
): AuthComponents {
  const accounts = new Accounts()
  deps.durable.addConsumer(accounts)
  const logins = new Authenticator({ ...ports, ...deps, accounts })
  const accountAdmin = new AccountAdmin({ ...ports, ...deps, accounts })
  const anonymous = new AccessLog()
  const anonymousLog = new ClusterAccessLog('anonymous-uses', anonymous, deps.queries)
  const denied = new AccessLog()
  const deniedLog = new ClusterAccessLog('refused-uses', denied, deps.queries)
  const deniedHeartbeats = new DeniedHeartbeats(ports.clock, deps.queries)
  const credentialClients = new CredentialClients({ ...ports, ...deps, accounts, logins })
  const access = new Authorizer({
    credentialClients,
    ...ports,
    ...deps,
    accounts,
    logins,
    anonymousLog: anonymous,
    deniedLog: denied,
    deniedHeartbeats,
  })
  const sessions = new Sessions({
    ...ports,
    accounts,
    accountAdmin,
    access,
    logins,
    loginMs,
    consoleSession,
  })
  const anonymousAccess = new AnonymousAccess({ ...ports, ...deps, accounts })
  return {
    access,
    anonymousLog,
    deniedLog,
    credentialClients,
    plainClients: new PlainClients({ ...ports, ...deps, access, deniedLog: denied }),
    audit: deps.audit,
    denialAudit: deps.denialAudit,
    accounts,
    accountAdmin,
    anonymousAccess,
    deniedHeartbeats,
    logins,
    sessions,
  }
}
