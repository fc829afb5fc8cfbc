/**
 * A Nacos client learns the shares of a split from the weights in its list. Applications often
 * change a listed instance and write it back, and their library repeats that registration after
 * every reconnect, long after the split has ended. So each entry says in its metadata which weight
 * is computed and which is the instance's own, and a write that carries this mark is undone.
 */
import { computedWeight } from '../registry/ids.ts'
import type { Instance, Metadata } from '../registry/instance.ts'

/** The metadata key of the mark. Its value is `COMPUTED:OWN`, such as `525:1`. */
const MARK_KEY = 'cairn.weight'
const MARK_VALUE = /^(\d{1,5}):(\d{1,5}(?:\.\d+)?)$/

/**
 * The largest computed weight. It is close to Nacos' limit of 10,000, but no number that somebody
 * would choose, because a write of an instance's computed weight is ignored.
 */
const WEIGHT_MAX = 9_973

/**
 * Returns the instances with the weights of `shares`, which lists them in the same order. The
 * weights are scaled to integers from 1 to `WEIGHT_MAX`, because the Go SDK truncates weights.
 */
export function withSplitWeights(
  instances: readonly Instance[],
  shares: readonly Pick<Instance, 'weight'>[],
): readonly Instance[] {
  const largest = shares.reduce((max, { weight }) => Math.max(max, weight), 0)
  return instances.map((instance, i) => {
    const weight = Math.max(1, Math.round(((shares[i]?.weight ?? 0) / largest) * WEIGHT_MAX))
    const metadata = new Map(instance.metadata).set(MARK_KEY, `${weight}:${instance.weight}`)
    return { ...instance, weight: computedWeight(weight), metadata }
  })
}

interface WrittenValues {
  readonly metadata: Metadata
  /** The instance's own weight, if the client has sent the computed one. */
  readonly ownWeight: number | undefined
}

/** Removes the mark from the metadata that a client has sent together with `weight`. */
export function readWrittenBack(metadata: Metadata, weight: number | undefined): WrittenValues {
  const mark = metadata.get(MARK_KEY)
  if (mark === undefined) return { metadata, ownWeight: undefined }
  const [, computed, own] = MARK_VALUE.exec(mark) ?? []
  const rest = new Map(metadata.entries().filter(([key]) => key !== MARK_KEY))
  return { metadata: rest, ownWeight: Number(computed) === weight ? Number(own) : undefined }
}
