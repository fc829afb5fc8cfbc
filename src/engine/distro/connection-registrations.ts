import type { RecordId } from '../../core/distro/ids.ts'
import { CLOSED, GONE } from '../../core/distro/record.ts'
import type { ReplicaRecord, Replicas } from '../../core/distro/replicas.ts'
import { DEAD_MS } from '../../core/cluster/members.ts'
import { preservedHealth } from '../../core/health/health-precedence.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import type { ConnectionId } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { RecordAges } from './record-ages.ts'

interface Registration {
  readonly replica: ReplicaRecord
  readonly instance: Instance
  readonly connection: ConnectionId
}

/**
 * Tracks the instances registered over this member's client connections. A delayed record from a
 * peer can remove such an instance while its client is still connected. The client would not
 * register again, so the instance is restored from this data.
 */
export class ConnectionRegistrations {
  readonly #replicas: Replicas
  readonly #ages: RecordAges
  readonly #registrations = new Map<RecordId, Registration>()
  readonly #byConnection = new Map<ConnectionId, Set<RecordId>>()
  /**
   * The registrations whose record has changed since, by connection. Only these can be missing, so
   * a client's message costs nothing for its other instances.
   */
  readonly #displaced = new Map<ConnectionId, Set<RecordId>>()

  constructor(replicas: Replicas, ages: RecordAges) {
    this.#replicas = replicas
    this.#ages = ages
  }

  /**
   * Tracks an instance under `connection`, the local client connection that keeps it alive. Stops
   * tracking the instance if `connection` is undefined.
   */
  record(replica: ReplicaRecord, instance: Instance, connection: ConnectionId | undefined): void {
    this.delete(replica.name)
    if (connection === undefined) return
    this.#registrations.set(replica.name, { replica, instance, connection })
    const names = this.#byConnection.get(connection) ?? new Set()
    this.#byConnection.set(connection, names.add(replica.name))
    if (replica.stage === CLOSED) this.onRecordChange(replica.name)
  }

  /** Stops tracking a registration, for example after deregistration. */
  delete(name: RecordId): void {
    const existing = this.#registrations.get(name)
    if (existing === undefined) return
    this.#registrations.delete(name)
    deleteFrom(this.#byConnection, existing.connection, name)
    deleteFrom(this.#displaced, existing.connection, name)
  }

  /** Must be called whenever a record is replaced or deleted. */
  onRecordChange(name: RecordId): void {
    const connection = this.connectionOf(name)
    if (connection === undefined) return
    this.#displaced.getOrInsertComputed(connection, () => new Set()).add(name)
  }

  /** Returns the local connection over which the instance was last registered. */
  connectionOf(name: RecordId): ConnectionId | undefined {
    return this.#registrations.get(name)?.connection
  }

  close(connection: ConnectionId): void {
    for (const name of this.#byConnection.get(connection) ?? []) this.#registrations.delete(name)
    this.#byConnection.delete(connection)
    this.#displaced.delete(connection)
  }

  /**
   * Returns the registry changes that re-register the instances that a still active connection had
   * registered but has lost.
   */
  missing(connection: ConnectionId): readonly RegistryChange[] {
    const changes: RegistryChange[] = []
    for (const name of this.#displaced.get(connection) ?? []) {
      const registration = this.#registrations.get(name)
      if (registration === undefined || !this.#isMissing(registration)) continue
      const { replica, instance } = registration
      const after = { ...instance, ...preservedHealth(instance) }
      changes.push({ kind: 'instance_put', ref: replica.ref, after, reason: 'registered' })
    }
    return changes
  }

  #isMissing({ replica }: Registration): boolean {
    const existing = this.#replicas.get(replica.name)
    if (existing === undefined) return true
    if (existing.stage === GONE) {
      if ((existing.ended ?? 0) < replica.at) return true
      // This registration was deregistered through another member.
      this.delete(replica.name)
      return false
    }
    const { holder, stage } = existing
    if (holder === undefined) return false
    if (stage === CLOSED) return true
    return !this.#ages.isLocal(holder) && this.#ages.holderAgeOf(existing) > DEAD_MS
  }
}

function deleteFrom(
  index: Map<ConnectionId, Set<RecordId>>,
  connection: ConnectionId,
  name: RecordId,
): void {
  const names = index.get(connection)
  if (names?.delete(name) === true && names.size === 0) index.delete(connection)
}
