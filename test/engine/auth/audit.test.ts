import { expect, test } from 'vitest'
import { Audit } from '../../../src/engine/auth/audit.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { StoreClient } from '../../../src/engine/store/store-client.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { SimRandom } from '../../sim/random.ts'
import { SimClock } from '../../sim/clock.ts'
import { SimStore } from '../../sim/store.ts'

const ADMIN = internalGrant({ action: 'admin' }, '10.0.0.1')

/** Members of one cluster that have only an audit log. */
class Members {
  readonly #clock = new SimClock()
  readonly #store = new SimStore(this.#clock, new SimRandom(1))
  readonly live = clockDriver(this.#clock)
  #count = 0

  async join(): Promise<Audit> {
    const clock = this.#clock
    const rng = new SeededRng(++this.#count)
    const telemetry = { event: () => undefined }
    const durable = new StoreClient({ store: this.#store.link(), clock, rng, telemetry })
    const audit = new Audit({ durable, clock, telemetry })
    durable.addConsumer(audit)
    await this.live(durable.start())
    return audit
  }
}

function change(audit: Audit, name: string): Promise<string> {
  const changes = [{ key: `k/${name}`, value: 'v' }]
  return Promise.resolve(audit.write(ADMIN, 'made', name, () => ({ changes, outcome: 'done' })))
}

function subjectsOf(audit: Audit): readonly string[] {
  return audit.list(ADMIN).map(({ subject }) => subject)
}

test('records all concurrent changes, also across two members', async () => {
  const members = new Members()
  const first = await members.join()
  const second = await members.join()
  const names = Array.from({ length: 60 }, (_, i) => `n${i}`)
  await members.live(
    Promise.all(names.map((name, i) => change(i % 2 === 0 ? first : second, name))),
  )
  const third = await members.join()
  expect(subjectsOf(third).toSorted()).toEqual(names.toSorted())
  expect(third.list(ADMIN)[0]).toMatchObject({ address: '10.0.0.1', what: 'made' })
})

test('keeps the last 1,000 entries, newest first', async () => {
  const members = new Members()
  const audit = await members.join()
  for (let i = 0; i < 1_010; i++) await members.live(change(audit, `n${i}`))
  const kept = Array.from({ length: 1_000 }, (_, i) => `n${1_009 - i}`)
  expect(subjectsOf(audit)).toEqual(kept)
  expect(subjectsOf(await members.join())).toEqual(kept)
})

test('does not record a write that changes nothing', async () => {
  const members = new Members()
  const audit = await members.join()
  void audit.write(ADMIN, 'made', 'a', () => ({ changes: [], outcome: 'exists' }))
  expect(subjectsOf(audit)).toEqual([])
})
