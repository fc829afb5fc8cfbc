import { expect, test } from 'vitest'
import type { HealthCheck, ProbeResult } from '../../../../src/core/health/check.ts'
import { runCheck } from '../../../adapters/probes/fixture.ts'
import { HAS_MARIADB, MariaDb } from '../../../support/databases/mariadb.ts'
import { HAS_POSTGRES, Postgres } from '../../../support/databases/postgres.ts'
import { notice } from '../../../support/databases/process.ts'
import { HAS_REDIS, Redis } from '../../../support/databases/redis.ts'
import { eventually } from '../../../support/eventually.ts'
import { addressAt, applyServerEvent, createServers, reportOf, type Product } from './databases.ts'

const LOGIN = { user: 'check', password: 'a check' }

/** Keeps what the rules read, with sources as indexes and lineages in the order of appearance. */
function normalize(
  result: ProbeResult,
  addresses: readonly string[],
  lineages: Map<string, number>,
): unknown {
  const { outcome, error, role, isReplicating, source, lineage, detachedUptimeMs } = result
  return {
    outcome,
    error,
    role,
    isReplicating,
    source: source && addresses.indexOf(source),
    lineage: lineage && lineages.getOrInsert(lineage, lineages.size),
    hasUptime: detachedUptimeMs !== undefined,
  }
}

/** Returns a function that applies an event to the model, and expects real servers to agree. */
function compareWithModel(product: Product, checker: HealthCheck['checker']) {
  const servers = createServers(2)
  const [realLineages, modelLineages] = [new Map<string, number>(), new Map<string, number>()]
  return async (event: string, ...real: readonly { readonly port: number }[]): Promise<void> => {
    applyServerEvent(product, servers, event, { now: 0, newHistory: 2 })
    const addresses = real.map(({ port }) => `127.0.0.1:${port}`)
    for (const [i, { port }] of real.entries()) {
      const expected = normalize(
        reportOf(product, servers, i, 0),
        [0, 1].map(addressAt),
        modelLineages,
      )
      await eventually(async () => {
        const result = await runCheck(port, checker, { reportsRole: true })
        expect(normalize(result, addresses, realLineages), `after ${event}`).toEqual(expected)
      })
    }
  }
}

test.skipIf(!HAS_POSTGRES)(
  `PostgreSQL reports what the model does ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    const checker = { type: 'POSTGRES', ...LOGIN, database: '' } as const
    const expectAfter = compareWithModel('postgres', checker)
    await using a = await Postgres.start()
    await using b = await a.startReplica()
    await eventually(async () => {
      const results = [a, b].map(({ port }) => runCheck(port, checker, { reportsRole: true }))
      const withoutGrant = [{ hasReplicas: true }, { isReplicating: true, source: undefined }]
      expect(await Promise.all(results)).toMatchObject(withoutGrant)
    })
    await a.run('grant pg_read_all_stats to "check"')
    await expectAfter('B follows A', a, b)
    await a.stop()
    await expectAfter('A stops', a, b)
    await b.promote()
    await expectAfter('B promotes', a, b)
    await a.start()
    await expectAfter('A starts', a, b)
    await a.follow(b)
    await a.promote()
    await expectAfter('A copies B', a, b)
    await using empty = await Postgres.start()
    await expectAfter('B empties', a, empty)
  },
)

test.skipIf(!HAS_MARIADB)(
  `MariaDB reports what the model does ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    const expectAfter = compareWithModel('mysql', { type: 'MYSQL', ...LOGIN, command: 'select 1' })
    await using a = await MariaDb.start()
    await using b = await MariaDb.start()
    await expectAfter('B empties', a, b)
    await b.follow(a)
    await b.run("set sql_log_bin = 0; grant replica monitor on *.* to 'check'")
    await expectAfter('B follows A', a, b)
    await b.promote()
    await expectAfter('B copies A', a, b)
    await b.follow(a)
    await expectAfter('B follows A', a, b)
    await a.kill()
    await expectAfter('A stops', a, b)
    await b.promote()
    await expectAfter('B promotes', a, b)
    await a.start('--read-only')
    await expectAfter('A starts', a, b)
  },
)

test.skipIf(!HAS_REDIS)(
  `Redis reports what the model does ${notice(HAS_REDIS, 'redis-server')}`,
  async () => {
    const expectAfter = compareWithModel('redis', { type: 'REDIS', user: '', password: '' })
    await using a = await Redis.start()
    await using b = await Redis.start()
    await expectAfter('B empties', a, b)
    await b.follow(a)
    await expectAfter('B follows A', a, b)
    await a.kill()
    await expectAfter('A stops', a, b)
    await b.promote()
    await expectAfter('B promotes', a, b)
    await a.start()
    await expectAfter('A starts', a, b)
    await a.follow(b)
    await a.promote()
    await expectAfter('A copies B', a, b)
  },
)
