/** A Vitest setup file that gives every property test the run's seed. */
import * as fc from 'fast-check'
import { SEED } from './seed.ts'

fc.configureGlobal({ seed: SEED })
