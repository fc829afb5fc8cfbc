import { sleep, until } from '../../process.ts'
import { Caller } from './caller.ts'
import { INSTANCE_PORT } from './instance.ts'
import { startNameServer, type NameServer } from './name-servers.ts'
import type { LabPlan, ServerPlan } from './plan.ts'
import { openRoute } from './routes.ts'
import type { Service } from './services.ts'
import type { Site } from './site.ts'

/** Each caller opens ten connections a second to a service. */
const REQUEST_INTERVAL_MS = 100

/** For each request of a language, the position of the instance that responded, if any did. */
export type Outcomes = ReadonlyMap<string, readonly (string | undefined)[]>

/** A server under comparison, with a caller in each language that looks names up there. */
export class Contender {
  readonly name: string
  readonly server: NameServer
  readonly #callers: readonly Caller[]

  private constructor(name: string, server: NameServer, callers: readonly Caller[]) {
    this.name = name
    this.server = server
    this.#callers = callers
  }

  /** Starts a server and its callers, and waits until every instance has passed its check. */
  static async start(
    serverPlan: ServerPlan,
    plan: LabPlan,
    site: Site,
    services: readonly Service[],
  ): Promise<Contender> {
    const { serverAddress: address, nameServer } = await openRoute(plan, site)
    const server = await startNameServer(serverPlan, { folder: plan.folder, address, services })
    const wrapper = site.withNameServer(nameServer)
    const callers = await Promise.all(
      Object.entries(plan.callers).map(([language, command]) =>
        Caller.start(language, [...wrapper, ...command]),
      ),
    )
    for (const service of services) {
      await until(async () => {
        const healthy = await server.listHealthy(service).catch(() => [])
        return healthy.length === service.instances.length
      })
    }
    return new Contender(serverPlan.name, server, callers)
  }

  /**
   * Lets every caller call a service until `end` settles. A request starts on time even if earlier
   * ones still wait, as the requests of independent users do.
   */
  async callUntil(service: Service, end: Promise<unknown>): Promise<Outcomes> {
    const url = `http://${this.server.nameOf(service)}:${INSTANCE_PORT}/`
    const ended = new AbortController()
    const call = async (caller: Caller) => {
      return [caller.language, await callAtPace(caller, url, ended.signal)] as const
    }
    const [outcomes] = await Promise.all([
      Promise.all(this.#callers.map(call)),
      end.finally(() => ended.abort()),
    ])
    return new Map(outcomes)
  }
}

/** Keeps to a fixed schedule with a random phase, so that a late timer leaves out no request. */
async function callAtPace(
  caller: Caller,
  url: string,
  signal: AbortSignal,
): Promise<readonly (string | undefined)[]> {
  const requests: Promise<string | undefined>[] = []
  const start = performance.now() + Math.random() * REQUEST_INTERVAL_MS
  for (;;) {
    await sleep(Math.max(0, start + requests.length * REQUEST_INTERVAL_MS - performance.now()))
    if (signal.aborted) return Promise.all(requests)
    const request = caller.get(url)
    // If the caller ends, `Promise.all` reports that later.
    request.catch(() => undefined)
    requests.push(request)
  }
}
