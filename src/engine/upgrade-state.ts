import { ignore } from '../kernel/errors.ts'

/** Tells the defaults that an older member would contradict when they may start. */
export interface UpgradeState {
  /**
   * True while a member is known to run the previous release. A member that has never connected
   * does not count, or it would keep those defaults off in a new cluster.
   */
  readonly hasOlderMember: boolean
  onChange(listener: () => void): void
}

/** The state of a standalone server. */
export const NO_UPGRADE: UpgradeState = { hasOlderMember: false, onChange: ignore }
