import type { AppliedChange } from '../../core/registry/changes.ts'
import { withoutDrains } from '../../core/registry/drain-marks.ts'
import { instanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { isClosed } from '../../core/registry/instance.ts'
import { isUsable } from '../../core/registry/registration.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { encodeInstanceRecord, instanceRecordKey } from '../../core/registry/storage-format.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import { INTERNAL_WRITE } from '../store/store-client.ts'
import type { NamingDeps } from './naming.ts'
import { applyInstancePatch } from './patches.ts'

const RETRY_MS = millis(5_000)

interface Deps extends Pick<NamingDeps, 'registry' | 'durable' | 'builder'> {
  readonly clock: Pick<EngineClock, 'after' | 'wall'>
}

interface Twin {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  /** True once the application has registered again. */
  isDue: boolean
}

/**
 * An application's stop hook disables its address, which covers the entry in a service file too.
 * The application's own entry ends with its process. This class ends the override of the other
 * entry when the application registers again. Every member tries, and all but the first find
 * nothing to do.
 */
export class TwinOverrides implements Disposable {
  readonly #deps: Deps
  /** The persistent instances with an `Override.twinUndo`, by their store keys. */
  readonly #twins = new Map<string, Twin>()
  #timer: Disposable | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
    this.#twins.clear()
  }

  #onChange(change: AppliedChange): void {
    const { ref } = change
    if (change.kind === 'instance_put' && change.after.override?.twinUndo !== undefined) {
      const { key } = change.after
      this.#twins.getOrInsert(instanceRecordKey(ref, key), { ref, key, isDue: false })
    } else if (this.#twins.size === 0) return
    else if (change.kind === 'instance_removed')
      this.#twins.delete(instanceRecordKey(ref, change.key))
    else if (change.kind === 'instance_put') this.#onOtherPut(change)
  }

  #onOtherPut({ ref, before, after }: AppliedChange & { readonly kind: 'instance_put' }): void {
    const record = instanceRecordKey(
      ref,
      instanceKey('persistent', after.ip, after.port, after.cluster),
    )
    if (after.kind === 'persistent') return void this.#twins.delete(record)
    const twin = this.#twins.get(record)
    const isNew = before === undefined || isClosed(before)
    if (twin === undefined || !isNew || !isUsable({ ...withoutDrains(after), healthy: true }))
      return
    twin.isDue = true
    this.#timer ??= this.#deps.clock.after(millis(0), () => void this.#write())
  }

  async #write(): Promise<void> {
    try {
      for (const twin of this.#twins.values().filter(({ isDue }) => isDue)) {
        await this.#deps.durable.write(INTERNAL_WRITE, () => {
          return { changes: this.#undo(twin), outcome: undefined }
        })
        twin.isDue = false
      }
    } catch (error) {
      // Without a quorum, the write is repeated. The application's own entry serves meanwhile.
      if (!(error instanceof CairnError)) throw error
    }
    const hasDue = this.#twins.values().some(({ isDue }) => isDue)
    this.#timer = hasDue ? this.#deps.clock.after(RETRY_MS, () => void this.#write()) : undefined
  }

  #undo({ ref, key }: Twin): readonly EntryChange[] {
    const { registry, builder, clock } = this.#deps
    const before = registry.find(ref, key)
    if (before?.override?.twinUndo === undefined) return []
    const own = withoutDrains(before)
    const { by, twinUndo } = before.override
    const patch = {
      ...(twinUndo.enabled !== undefined && { enabled: twinUndo.enabled }),
      ...(twinUndo.weight !== undefined && { weight: twinUndo.weight }),
    }
    const patched = applyInstancePatch(own, patch, { by, at: clock.wall() })
    const value = encodeInstanceRecord(builder.build(ref, before, patched))
    return [{ key: instanceRecordKey(ref, key), value }]
  }
}
