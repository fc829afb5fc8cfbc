import { join } from 'node:path'
import { SqliteEphemeralStore } from '../../src/adapters/sqlite/ephemeral-store.ts'
import { SimClock } from '../sim/clock.ts'
import { SimCopy } from '../sim/ephemeral-store.ts'
import { localCopyContract, type CopyUnderTest } from './ephemeral-store.contract.ts'
import { newTempDir } from './temp-dir.ts'

function simulated(clock: SimClock, saved?: Map<string, string>): CopyUnderTest {
  const copy = new SimCopy(clock, saved)
  return {
    copy,
    written: async () => clock.pass(1000),
    reopen: async () => simulated(clock, copy.saved),
    [Symbol.asyncDispose]: async () => {},
  }
}

async function real(dir: string): Promise<CopyUnderTest> {
  const copy = await SqliteEphemeralStore.open(join(dir, 'copy.db'))
  return {
    copy,
    written: () => copy[Symbol.asyncDispose](),
    reopen: () => real(dir),
    [Symbol.asyncDispose]: () => copy[Symbol.asyncDispose](),
  }
}

localCopyContract('the simulated copy', async () => simulated(new SimClock()))
localCopyContract('the copy in SQLite', async () => real(newTempDir()))
