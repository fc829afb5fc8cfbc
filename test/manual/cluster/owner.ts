import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { requestMember } from './http-client.ts'
import { CLIENTS, type LabMember } from './lab.ts'

const NS = '/nacos/v1/ns'
/** The number of services of each kind, large enough that every member owns some. */
const SERVICES = 12
const GONE_MAX_MS = 120_000

/**
 * Kills a member that owns some instances without heartbeats and some health-checked instances.
 * Returns a report of how long expiry took and when health checks resumed.
 */
export async function loseOwner(
  members: readonly LabMember[],
  round: number,
  kill: () => Promise<string>,
): Promise<string> {
  const first = members[0]?.address ?? ''
  await using checked = await CheckedInstances.start(first, round)
  const expiring = Array.from({ length: SERVICES }, (_, i) => `silent-${round}-${i}`)
  // Long enough for all members to agree on ownership.
  await sleep(12_000)
  for (const [i, service] of expiring.entries()) {
    await requestMember(
      first,
      'POST',
      `${NS}/instance?serviceName=${service}&ip=10.99.0.${i}&port=80`,
    )
  }
  const since = performance.now()
  const killed = await kill()
  checked.begin()
  const others = members.filter(({ name }) => name !== killed)
  const waits = others.flatMap((member) =>
    expiring.map((service) => untilGone(member, service, since)),
  )
  const longest = Math.max(...(await Promise.all(waits)))
  const resumed = `checks resumed after ${seconds(checked.resumeMs)} s at most`
  return `${killed} was killed: instances expired after at most ${seconds(longest)} s, ${resumed}`
}

async function untilGone({ address }: LabMember, service: string, since: number): Promise<number> {
  while (performance.now() - since < GONE_MAX_MS) {
    const text = await requestMember(address, 'GET', `${NS}/instance/list?serviceName=${service}`)
    if (text?.includes('"hosts":[]')) break
    await sleep(250)
  }
  return performance.now() - since
}

function seconds(ms: number): string {
  return (ms / 1_000).toFixed(1)
}

/** Persistent instances served by this process, which members check with TCP connections. */
class CheckedInstances implements AsyncDisposable {
  readonly #servers: Server[] = []
  /** The time of the first check of each instance since the member was killed. */
  #first: number[] = []
  #since = 0

  static async start(member: string, round: number): Promise<CheckedInstances> {
    const checked = new CheckedInstances()
    for (let i = 0; i < SERVICES; i++) {
      const port = await checked.#listen(i)
      const service = `checked-${round}-${i}`
      const query = `serviceName=${service}&ip=${CLIENTS}&port=${port}&ephemeral=false`
      await requestMember(member, 'POST', `${NS}/instance?${query}`)
    }
    return checked
  }

  /** Starts the measurement. Called when the member has been killed. */
  begin(): void {
    this.#first = []
    this.#since = performance.now()
  }

  /** The time from `begin` until every instance was checked again. */
  get resumeMs(): number {
    const now = performance.now()
    return Math.max(...this.#servers.map((_, i) => (this.#first[i] ?? now) - this.#since))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) server.close()
    await Promise.all(this.#servers.map((server) => once(server, 'close')))
  }

  async #listen(i: number): Promise<number> {
    const server = createServer((socket) => {
      this.#first[i] ??= performance.now()
      socket.on('error', () => undefined).destroy()
    })
    server.listen(0, CLIENTS)
    await once(server, 'listening')
    this.#servers.push(server)
    const bound = server.address()
    return typeof bound === 'object' ? (bound?.port ?? 0) : 0
  }
}
