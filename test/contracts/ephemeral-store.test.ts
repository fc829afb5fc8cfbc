import { join } from 'node:path'
import { SqliteEphemeralStore } from '../../src/adapters/sqlite/ephemeral-store.ts'
import { SimClock } from '../sim/clock.ts'
import { SimEphemeralStore } from '../sim/ephemeral-store.ts'
import { ephemeralStoreContract, type EphemeralStoreUnderTest } from './ephemeral-store.contract.ts'
import { newTempDir } from './temp-dir.ts'

function simulated(clock: SimClock, saved?: Map<string, string>): EphemeralStoreUnderTest {
  const copy = new SimEphemeralStore(clock, saved)
  return {
    copy,
    written: async () => clock.pass(1000),
    reopen: async () => simulated(clock, copy.saved),
    [Symbol.asyncDispose]: async () => {},
  }
}

async function real(dir: string): Promise<EphemeralStoreUnderTest> {
  const copy = await SqliteEphemeralStore.open(join(dir, 'copy.db'))
  return {
    copy,
    written: () => copy[Symbol.asyncDispose](),
    reopen: () => real(dir),
    [Symbol.asyncDispose]: () => copy[Symbol.asyncDispose](),
  }
}

ephemeralStoreContract('the simulated copy', async () => simulated(new SimClock()))
ephemeralStoreContract('the copy in SQLite', async () => real(newTempDir()))
