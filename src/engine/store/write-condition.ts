/**
 * Makes writes depend on more than the keys that they change.
 *
 * A decision such as "this drain leaves the name an instance" reads far more entries than one etcd
 * transaction can name as preconditions. So all writers that make such decisions share one key.
 * Each of their writes changes that key, and requires it to be as it was before the decision. Of
 * two members that decide at once, one then fails, and decides again.
 */
import type { Revision } from '../../core/store/ids.ts'
import type { StoreWrite } from '../../core/store/write.ts'
import { ignore } from '../../kernel/errors.ts'
import {
  GroupCommit,
  type CommitOutcome,
  type GroupCommitDeps,
  type Writer,
} from './group-commit.ts'

/** What a decision has read has changed since. The write was not stored. */
export class OutdatedDecisionError extends Error {}

interface Deps extends GroupCommitDeps {
  /** Returns the revision of a key as this member has applied it. */
  readonly revisionOf: (key: string) => Revision
  /** Waits until a change of the store makes `isDone` true. Resolves to false on timeout. */
  readonly until: (isDone: () => boolean) => Promise<boolean>
}

/** The condition of one decision, which may take several writes. */
export class WriteCondition {
  readonly #key: string
  readonly #deps: Deps
  /** Writes that begin together share a transaction, so that all of them fail or none does. */
  readonly #groups: GroupCommit
  /** The key's revision before the decision, or after this decision's latest write. */
  #revision: Revision
  /** The latest transaction. The next must wait for it, because it needs the new revision. */
  #latest: Promise<void> = Promise.resolve()

  constructor(key: string, deps: Deps) {
    this.#key = key
    this.#deps = deps
    this.#revision = deps.revisionOf(key)
    const commit = (write: StoreWrite, writer: Writer): Promise<CommitOutcome> => {
      const outcome = this.#latest.then(() => this.#commitNow(write, writer))
      this.#latest = outcome.then(ignore, ignore)
      return outcome
    }
    this.#groups = new GroupCommit({ ...deps, commit, reservedEntries: 1 })
  }

  /** True if this member has applied another decision's write. */
  get isBroken(): boolean {
    return this.#deps.revisionOf(this.#key) > this.#revision
  }

  /** Throws `OutdatedDecisionError` if another decision has been written first. */
  commit(write: StoreWrite, writer: Writer): Promise<CommitOutcome> {
    return this.#groups.commit(write, writer)
  }

  async #commitNow(write: StoreWrite, writer: Writer): Promise<CommitOutcome> {
    const { commit, until, revisionOf } = this.#deps
    if (this.isBroken) throw new OutdatedDecisionError()
    const expect = [...write.expect, { key: this.#key, revision: this.#revision }]
    const changes = [...write.changes, { key: this.#key, value: '' }]
    const outcome = await commit({ ...write, expect, changes }, writer)
    if (outcome !== 'conflict') {
      this.#revision = outcome.revision
      return outcome
    }
    // etcd does not say which precondition has failed. The change that caused it arrives soon.
    const hasOwnConflict = (): boolean =>
      write.expect.some(({ key, revision }) => revisionOf(key) !== revision)
    await until(() => this.isBroken || hasOwnConflict() || writer.isStale)
    if (this.isBroken) throw new OutdatedDecisionError()
    return outcome
  }
}
