import type { Page } from 'playwright-core'

const UP = {
  server: 'UP',
  services: 148,
  instances: 512,
  answersPerSecond: null,
  version: '0.1.0',
  lag: 0,
  etcd: '3.5.16',
  diskBytes: 2 ** 20,
  startedAt: '2026-01-01T00:00:00Z',
  freeBytes: 2 ** 34,
  certificateEndsAt: '2999-01-01T00:00:00Z',
}
/** The status of an unreachable member. */
export const GONE = {
  server: 'DOWN',
  role: 'unreachable',
  mayStop: false,
  version: '0.1.0',
  lag: null,
  etcd: null,
  diskBytes: null,
  startedAt: null,
  freeBytes: null,
  certificateEndsAt: null,
  services: null,
  instances: null,
  answersPerSecond: null,
  hears: null,
}
interface PeerStates {
  readonly hears: readonly {
    readonly name: string
    readonly state: string
    readonly silentMs: number
  }[]
}
/** Returns the status field of a member that sees the named peers as alive. */
export function alivePeers(...names: readonly string[]): PeerStates {
  return { hears: names.map((name) => ({ name, state: 'alive', silentMs: 400 })) }
}
export const MEMBERS: readonly (Readonly<Record<string, unknown>> & PeerStates)[] = [
  { name: 'a', address: '10.0.0.1', role: 'leader', mayStop: true, ...UP, ...alivePeers('b', 'c') },
  {
    name: 'b',
    address: '10.0.0.2',
    role: 'follower',
    mayStop: true,
    ...UP,
    ...alivePeers('a', 'c'),
  },
  {
    name: 'c',
    address: '10.0.0.3',
    role: 'follower',
    mayStop: true,
    ...UP,
    ...alivePeers('a', 'b'),
  },
]

/** Mocks the cluster API so that the page shows the result of `answer` from its next request on. */
export async function showMembers(page: Page, answer: () => object): Promise<void> {
  await page.route('**/cairn/v1/cluster', async (route) => {
    await route.fulfill({
      json: { health: { status: 'healthy', toleratedFailures: 1, problems: [] }, ...answer() },
    })
  })
}

/** Returns the health of a cluster with one problem, which member c has. */
export function healthWith(code: string, message: string): object {
  const texts = { message, effect: 'Users wait.', advice: 'Run', command: 'cairn cluster sync a' }
  const problem = { code, area: 'cluster', severity: 'warning', members: ['c'], subjects: [] }
  return { status: 'degraded', toleratedFailures: 0, problems: [{ ...problem, ...texts }] }
}
