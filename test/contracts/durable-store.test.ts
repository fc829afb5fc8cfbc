import { join } from 'node:path'
import { SqliteStore } from '../../src/adapters/sqlite/sqlite-store.ts'
import { SimRandom } from '../sim/random.ts'
import { SimClock } from '../sim/clock.ts'
import { SimStore } from '../sim/store.ts'
import { durableStoreContract } from './durable-store.contract.ts'
import { newTempDir } from './temp-dir.ts'
import { clockDriver } from './clock-driver.ts'

durableStoreContract('the simulated store', () => {
  const clock = new SimClock()
  return Promise.resolve({
    store: new SimStore(clock, new SimRandom(1)).link(),
    live: clockDriver(clock),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  })
})

durableStoreContract('the store in SQLite', async () => {
  const store = await SqliteStore.open(join(newTempDir(), 'durable.db'))
  return {
    store,
    live: (promise) => promise,
    [Symbol.asyncDispose]: () => store[Symbol.asyncDispose](),
  }
})
