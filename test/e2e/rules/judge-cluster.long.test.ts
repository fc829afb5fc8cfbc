import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { SEED } from '../../support/seed.ts'
import { eventually } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { addressOf, Api, OK, REFUSED, type Reply } from './api.ts'
import { ClusterSite } from './cluster-site.ts'
import type { Place } from './model.ts'
import { playRounds } from './round.ts'

const STEPS = Number(process.env['TESTS_JUDGE_STEPS'] ?? 50)
/** The `cairn` command of the previous release, to judge it instead of this build. */
const COMMAND = process.env['TESTS_JUDGE_COMMAND']
/** The ways to take an instance out of traffic. */
const DECISIONS: readonly ((api: Api, place: Place) => Promise<Reply>)[] = [
  (api, place) => api.send('POST /instance/drain', addressOf(place)),
  (api, { ip }) => api.send('POST /hosts/drain', { ip }),
  (api, place) => api.send('POST /instance/override', { ...addressOf(place), enabled: false }),
]

describe.skipIf(!hasEtcd)(`in a cluster ${NO_ETCD}`, () => {
  const started = new AsyncDisposableStack()
  let site: ClusterSite
  let services = 0

  beforeAll(async () => {
    site = started.use(await ClusterSite.start(started.use(await Cluster.start([])), COMMAND))
  })
  afterAll(() => started.disposeAsync())

  const apiOf = (member: number): Api => new Api(site.servers[member % 3]?.url ?? '')

  async function expectEverywhere(service: string, places: readonly Place[]): Promise<void> {
    for (const server of site.servers) {
      using dns = new DnsClient(server.dns)
      await eventually(async () => {
        const addresses = await dns.addresses(`_all.${service}.nacos`)
        expect(addresses.toSorted()).toEqual(places.map(({ ip }) => ip))
      }, site.patienceMs)
    }
  }

  /** Registers a new service with two instances, on hosts that have no others. */
  async function registerPair(isEphemeral: boolean): Promise<readonly [Place, Place]> {
    const common = { service: `pair-${++services}`, cluster: 'east', version: 'v1', isEphemeral }
    const pair = [
      { ...common, ip: `127.9.${services}.1` },
      { ...common, ip: `127.9.${services}.2` },
    ] as const
    for (const [member, place] of pair.entries()) await apiOf(member).register(place)
    await expectEverywhere(common.service, pair)
    return pair
  }

  test.each([
    { kind: 'ephemeral', isEphemeral: true },
    { kind: 'persistent', isEphemeral: false },
  ])(
    'of two drains at once through two members, one is refused: $kind instances',
    async ({ isEphemeral }) => {
      for (const drainFirst of DECISIONS) {
        for (const drainSecond of DECISIONS) {
          const pair = await registerPair(isEphemeral)
          const replies = await Promise.all([
            drainFirst(apiOf(services), pair[0]),
            drainSecond(apiOf(services + 1), pair[1]),
          ])
          const statuses = replies.map(({ status }) => status)
          expect(new Set(statuses), JSON.stringify(replies)).toEqual(new Set([OK, REFUSED]))
          const kept = pair.filter((_, i) => statuses[i] === REFUSED)
          await expectEverywhere(pair[0].service, kept)
        }
      }
    },
  )

  test(
    'all members agree on who gets traffic, through partitions and the loss of a member',
    { timeout: 300_000 + STEPS * 5_000 },
    async () => {
      const faults = await playRounds(site, SEED, STEPS)
      expect(faults.length, faults.join('\n\n')).toBe(0)
    },
  )
})
