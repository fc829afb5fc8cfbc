import type { ChoreClient } from './judge.ts'
import type { ChoreSite } from './site.ts'

export type Step = () => unknown

/** The usual mistake in a chore. */
export interface Slip {
  readonly name: string
  /** The only callers that may fail or fall behind until the correction. */
  readonly affects: readonly ChoreClient[]
  /** The slip's output or the status must match this pattern. */
  readonly cause: RegExp
  /** Makes the slip. Returns what the mistaken command has printed, and the correction. */
  make(site: ChoreSite): Promise<{ readonly output: string; readonly correct: Step }>
}

export interface Chore {
  readonly name: string
  /** The chore that must come earlier, if both are selected. */
  readonly after?: string
  readonly canUndo?: boolean
  /** Does the chore. With `canUndo`, returns the step that undoes the chore. */
  run(site: ChoreSite): Promise<Step | void>
  readonly slip: Slip
}
