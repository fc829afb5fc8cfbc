import { X509Certificate } from 'node:crypto'
import type { ClusterView } from '../../adapters/http/dependencies.ts'
import type { CertificateExpiries } from '../../adapters/tls/pem-files.ts'
import { parseMemberReport, type MemberReport } from '../../core/cluster/facts.ts'
import { findHolders } from '../../core/cluster/floating-address.ts'
import { assessCluster, type ClusterAssessment } from '../../core/cluster/health.ts'
import type { CertificateValidity } from '../../core/cluster/raft-status.ts'
import { splitAddress } from '../../core/nacos/encode-members.ts'
import type { Engine } from '../../engine/engine.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { ClusterAggregator } from '../../engine/views/cluster-aggregator.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import { isReplacingCa, readMemberAuthority } from '../cluster/member-certificates.ts'
import { managedMember, memberPaths } from '../cluster/member-paths.ts'
import type { Settings } from '../settings/settings.ts'
import type { FloatingAddress } from './floating-address.ts'
import type { RaftStatusReader } from './raft-status.ts'
import type { SharedSettingsSource } from './shared-settings.ts'
import type { Storage } from './storage.ts'

/** The interval at which the health in the metrics is refreshed, so that no scrape has to wait. */
const REFRESH_MS = millis(10_000)

interface ClusterHealthDeps {
  readonly settings: Settings
  readonly engine: Pick<Engine, 'cluster'>
  readonly clock: EngineClock
  readonly raft: Pick<RaftStatusReader, 'read'>
  readonly storage: Pick<Storage, 'shared'>
  readonly sharedSettings: Pick<SharedSettingsSource, 'digests'>
  readonly certificates: () => CertificateExpiries
  readonly floating: Pick<FloatingAddress, 'report'> | undefined
}

/** Gathers the facts from etcd and all members, from which `assessCluster` derives the health. */
export class ClusterHealthMonitor {
  readonly #deps: ClusterHealthDeps
  readonly #view: Pick<ClusterView, 'members'>
  readonly #reports: ClusterAggregator<MemberReport>
  #latest: ClusterAssessment | undefined

  constructor(deps: ClusterHealthDeps, view: Pick<ClusterView, 'members'>) {
    this.#deps = deps
    this.#view = view
    const aggregation = { queries: deps.engine.cluster?.queries, clock: deps.clock }
    this.#reports = new ClusterAggregator(
      'health',
      aggregation,
      () => this.#report(),
      parseMemberReport,
    )
  }

  /** The result of the last `read`. Undefined on a standalone server. */
  get latest(): ClusterAssessment | undefined {
    return this.#deps.storage.shared === undefined ? undefined : this.#latest
  }

  /** Refreshes `latest` periodically. */
  start(): Disposable {
    const { storage, clock } = this.#deps
    const refresh = (): void => {
      if (storage.shared !== undefined) this.read().catch(ignoreCoded)
    }
    refresh()
    return clock.every(REFRESH_MS, refresh)
  }

  async read(): Promise<ClusterAssessment> {
    const { raft: reader, clock, settings } = this.#deps
    const [raft, { said }] = await Promise.all([reader.read(), this.#reports.collect()])
    const servers = this.#view.members().map(({ name: listed, address, state, version }) => {
      const name = listed || settings.server.name
      const host = splitAddress(address)[0].replace(/^\[|\]$/g, '')
      return { name, host, state, version, report: said.find((report) => report.name === name) }
    })
    const health = assessCluster({ now: clock.wall(), raft, servers })
    this.#latest = { raft, health, floatingAddresses: findHolders(servers) }
    return this.#latest
  }

  #report(): MemberReport {
    const { settings, storage, sharedSettings } = this.#deps
    const store = storage.shared?.store.stats()
    return {
      name: settings.server.name,
      canWrite: store?.isReachable ?? true,
      isDataLost: store?.isDataLost ?? false,
      isCompactionRefused: store?.isCompactionRefused ?? false,
      certificates: this.#certificates(),
      ca: readCaState(settings),
      floating: this.#deps.floating?.report(),
      ...sharedSettings.digests(),
    }
  }

  #certificates(): MemberReport['certificates'] {
    const { certificates, settings, storage } = this.#deps
    const validities: Record<string, CertificateValidity> = {}
    for (const [setting, seconds] of Object.entries(certificates())) {
      const pem = setting === 'cluster.cert' ? storage.shared?.credentials.tls.cert : undefined
      const endsAt = seconds * 1_000
      validities[setting] = { startsAt: startOf(pem, endsAt, settings), endsAt }
    }
    return validities
  }
}

/** Returns the start of the lifetime of `pem`, the certificate in `cluster.cert`, in Unix ms. */
function startOf(pem: string | undefined, endsAt: number, settings: Settings): number | undefined {
  if (pem === undefined) return undefined
  // A renewed certificate is backdated to the start of its CA.
  if (managedMember(settings) !== undefined) return endsAt - settings.cluster.certLifetimeMs
  return new X509Certificate(pem).validFromDate.getTime()
}

function readCaState(settings: Settings): MemberReport['ca'] {
  if (managedMember(settings) === undefined) return 'external'
  const paths = memberPaths(settings.server.dataDir)
  try {
    if (isReplacingCa(paths)) return 'replacing'
    return readMemberAuthority(paths) === undefined ? 'missing_key' : 'ready'
  } catch {
    // A member with unreadable or damaged files cannot issue certificates either.
    return 'missing_key'
  }
}

/** Ignores an expected failure, such as too many queries in progress. */
function ignoreCoded(error: unknown): void {
  if (!(error instanceof CairnError)) throw error
}
