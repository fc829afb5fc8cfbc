import { ANONYMOUS } from '../../core/auth/ids.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'
import type { EngineClock } from '../ports.ts'
import { AccessLog, type AccessLogPeers, type AccessRecord } from './access-log.ts'
import type { Authorizer } from './authorizer.ts'
import { ClusterAccessLog } from './cluster-access-log.ts'
import type { DenialAudit } from './denial-audit.ts'

/** A port scan sends its probes within seconds, whereas an application keeps trying. */
const LASTING_MS = 30_000
/** Longer than the usual interval between two scrapes, or between two retries of a client. */
const QUIET_MS = 70_000

type PlainClient = Required<Pick<AccessRecord, 'address' | 'program' | 'protocol'>>

interface PlainClientsDeps {
  readonly clock: Pick<EngineClock, 'now' | 'wall'>
  readonly access: Pick<Authorizer, 'countDenial'>
  readonly deniedLog: Pick<AccessLog, 'record'>
  readonly denialAudit: Pick<DenialAudit, 'logRequest'>
  readonly queries: AccessLogPeers | undefined
}

/** Tracks the clients that required TLS refuses, or would refuse. */
export class PlainClients {
  /** The clients that were served without TLS on a port that offers TLS. */
  readonly served: ClusterAccessLog
  readonly #deps: PlainClientsDeps
  readonly #log = new AccessLog()
  readonly #connected = new Set<PlainClient>()
  readonly #refusals = new RepeatedFailures<string>(QUIET_MS, LASTING_MS)

  constructor(deps: PlainClientsDeps) {
    this.#deps = deps
    this.served = new ClusterAccessLog('plain-uses', this.#log, deps.queries)
    this.#log.onBeforeList(() => {
      for (const client of this.#connected) this.recordRequest(client)
    })
  }

  /** The addresses that keep being refused. */
  get refused(): readonly string[] {
    return this.#refusals.list(this.#deps.clock.now())
  }

  recordRequest(client: PlainClient): void {
    this.#log.record(toRecord(client), this.#deps.clock.wall())
  }

  /** Keeps a client listed until the returned function is called. */
  recordConnection(client: PlainClient): () => void {
    this.#connected.add(client)
    return () => {
      this.#connected.delete(client)
      this.recordRequest(client)
    }
  }

  recordRefusal(client: PlainClient): void {
    const { access, clock, deniedLog, denialAudit } = this.#deps
    const { address, protocol } = client
    access.countDenial(protocol, 'no_tls')
    deniedLog.record({ ...toRecord(client), why: 'no_tls' }, clock.wall())
    denialAudit.logRequest(ANONYMOUS, address, protocol, 'no_tls')
    this.#refusals.record(address, address, clock.now())
  }
}

/** The transport is judged before the request is read, so its user and target are unknown. */
function toRecord(client: PlainClient): AccessRecord {
  return { ...client, account: ANONYMOUS, namespace: undefined, does: 'reads' }
}
