import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { SLOW_MS } from '../support/eventually.ts'
import { GrpcServer } from '../../src/adapters/grpc/server.ts'
import { FairScheduler } from '../../src/kernel/fair-scheduler.ts'
import { seedCount } from '../support/long.ts'
import { compareConfig, compareService } from '../support/nacos-model/compare.ts'
import type { DrivenServer } from '../support/nacos-model/driver.ts'
import { EXCEPTIONS } from '../support/nacos-model/exceptions.ts'
import { DEFAULT_GRPC_LIMITS } from './grpc/fixture.ts'
import { HttpFixture } from './http/fixture.ts'

/** The interval between pushes. No lease expires during a sequence. */
const STEP_MS = 500

/** Starts one engine on simulated time, behind the real HTTP and gRPC servers. */
async function start(): Promise<DrivenServer & AsyncDisposable> {
  const http = new HttpFixture()
  const { member, clock } = http
  const grpc = new GrpcServer({
    ...member,
    clock,
    scheduler: new FairScheduler(() => clock.now(), setImmediate),
    limits: DEFAULT_GRPC_LIMITS,
    engine: 'auto',
    observe: () => undefined,
    onError: (error) => http.faults.push(error),
  })
  return {
    url: `${await http.server.listen({ host: '127.0.0.1', port: 0 })}/nacos`,
    grpcPort: await grpc.listen('127.0.0.1', 0),
    ports: { a: 8001, b: 8002, c: 8003 },
    patienceMs: 0,
    async settle(connections) {
      while (grpc.clients.size > connections) await new Promise((done) => void setImmediate(done))
      clock.pass(STEP_MS)
    },
    async [Symbol.asyncDispose]() {
      grpc.stop()
      await http[Symbol.asyncDispose]()
    },
  }
}

test.each([
  ['service', compareService, seedCount(1_500, 120)],
  ['config', compareConfig, seedCount(300, 50)],
])(
  'clients see a %s as in Nacos, apart from the listed differences',
  { timeout: SLOW_MS },
  async (_, compare, seeds) => {
    for (let seed = 1; seed <= seeds; seed++) {
      await using server = await start()
      expect(await compare(server, EXCEPTIONS, seed), `seed ${seed}`).toBeUndefined()
    }
  },
)

test("each of the model's exceptions has one entry in the list of differences", () => {
  const page = new URL('../../docs/reference/nacos-differences.md', import.meta.url)
  const marks = readFileSync(page, 'utf8').matchAll(/<!-- model:(\S+) -->/g)
  expect(Array.from(marks, ([, name]) => String(name)).toSorted()).toEqual(EXCEPTIONS.toSorted())
})
