import { ConfigSubject } from './config-subject.ts'
import { ConfigModel } from './config.ts'
import { describeMismatch, Driver, shrink, type DrivenServer, type Subject } from './driver.ts'
import type { Exception } from './exceptions.ts'
import { NamingModel } from './naming.ts'
import { randomConfigSteps, randomNamingSteps } from './random-steps.ts'
import { ServiceSubject } from './service-subject.ts'

export const STEPS_PER_SEED = 12

/** Compares a server with the model. Returns a short sequence on which they differ, if any. */
export type Comparison = (
  server: DrivenServer,
  exceptions: readonly Exception[],
  seed: number,
) => Promise<string | undefined>

export const compareService: Comparison = (server, exceptions, seed) =>
  compare(server, randomNamingSteps(seed, STEPS_PER_SEED), (driver, name) => {
    return new ServiceSubject(driver, name, new NamingModel(exceptions))
  })

export const compareConfig: Comparison = (server, exceptions, seed) =>
  compare(server, randomConfigSteps(seed, STEPS_PER_SEED), (driver, name) => {
    return new ConfigSubject(driver, name, new ConfigModel(exceptions))
  })

async function compare<Step>(
  server: DrivenServer,
  all: readonly Step[],
  createSubject: (driver: Driver, name: string) => Subject<Step>,
): Promise<string | undefined> {
  const play = async (steps: readonly Step[]) => {
    using driver = new Driver(server)
    return await driver.play(createSubject(driver, `model-${crypto.randomUUID()}`), steps)
  }
  const mismatch = await play(all)
  return mismatch && describeMismatch(await shrink(mismatch, play))
}
