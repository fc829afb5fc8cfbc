import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { drawFrom, newLedger, PORT, type Client, type ClientLedger } from './client.ts'

const CHECK_MS = 5_000
const TIMEOUT_MS = 3_000

/** Imitates a Nacos 2.x client, which keeps one gRPC connection and reconnects when it ends. */
export class ConnectedClient implements Client {
  readonly ledger: ClientLedger
  readonly #hosts: readonly string[]
  #connection: GrpcClient | undefined
  #isRunning = false
  /** Whether the instance should be registered. */
  #shouldRegister = false

  constructor(service: string, ip: string, hosts: readonly string[]) {
    this.ledger = newLedger('grpc', service, ip)
    this.#hosts = hosts
  }

  join(): void {
    this.#isRunning = true
    this.#shouldRegister = true
    this.ledger.goneAt = undefined
    void this.#run()
  }

  async leave(): Promise<void> {
    this.#shouldRegister = false
    this.ledger.registeredAt = undefined
    while (!(await this.#send('deregisterInstance'))) await sleep(100)
    this.ledger.goneAt = performance.now()
    this.end()
  }

  end(): void {
    this.#isRunning = false
    this.#connection?.session.destroy()
  }

  async #run(): Promise<void> {
    while (this.#isRunning) {
      const connection = new GrpcClient(9_848, 'http', drawFrom(this.#hosts))
      this.#connection = connection
      if (await this.#setUp(connection)) await this.#keepAlive(connection)
      connection.session.destroy()
      await sleep(100 + Math.random() * 900)
    }
  }

  async #setUp(connection: GrpcClient): Promise<boolean> {
    if (!(await succeeds(connection.request('ServerCheckRequest')))) return false
    connection.setUp()
    // The Java client waits this long for the server to register the connection.
    await sleep(100)
    if (!this.#shouldRegister) return true
    const isRegistered = await this.#send('registerInstance')
    // The registration may have succeeded anyway. If so, it ends with this connection.
    if (!isRegistered) this.ledger.registeredAt = undefined
    else if (this.#shouldRegister) this.ledger.registeredAt ??= performance.now()
    return isRegistered
  }

  /** Sends health checks until one fails. */
  async #keepAlive(connection: GrpcClient): Promise<void> {
    do {
      this.ledger.lastSeenAt = performance.now()
      await Promise.race([sleep(CHECK_MS), connection.closed])
    } while (this.#isRunning && (await succeeds(connection.request('HealthCheckRequest'))))
  }

  async #send(type: 'registerInstance' | 'deregisterInstance'): Promise<boolean> {
    const { service, ip } = this.ledger
    const instance = { ip, port: PORT, ephemeral: true, healthy: true, enabled: true, weight: 1 }
    const names = { namespace: 'public', serviceName: service, groupName: 'DEFAULT_GROUP' }
    const pending = this.#connection?.request('InstanceRequest', { ...names, type, instance })
    return pending !== undefined && (await succeeds(pending))
  }
}

async function succeeds(response: ReturnType<GrpcClient['request']>): Promise<boolean> {
  const timeout = sleep(TIMEOUT_MS, undefined, { ref: false })
  try {
    return (await Promise.race([response, timeout]))?.json['resultCode'] === 200
  } catch {
    return false
  }
}
