import { useMemo, useState, type Dispatch, type StateUpdater } from 'preact/hooks'
import type { InstanceJson } from '../../../api/services.ts'
import { useQuery } from '../../api/use-query.ts'
import type { InstanceActions } from './actions.ts'
import { affectsService, instanceRowKey, type ServiceIdParams } from './instance-params.ts'
import { editsSince, type WeightDraft } from './weight-shares.ts'

const NO_DRAFT: WeightDraft = new Map()
const NO_TEXTS: ReadonlyMap<string, string> = new Map()

/** The weights that the user has edited but not saved. */
export interface UnsavedWeights {
  readonly draft: WeightDraft
  readonly setDraft: Dispatch<StateUpdater<WeightDraft>>
  /** The texts of the fields that have no valid weight, by instance key. */
  readonly invalidTexts: ReadonlyMap<string, string>
  readonly setInvalidTexts: (texts: ReadonlyMap<string, string>) => void
  /** The weights at the start of each edit. An edited field hides later changes by others. */
  readonly seen: Map<string, number>
}

/** The service's page holds this state, so that it outlasts a visit to another tab. */
export function useUnsavedWeights(): UnsavedWeights {
  const [draft, setDraft] = useState(NO_DRAFT)
  const [invalidTexts, setInvalidTexts] = useState(NO_TEXTS)
  const [seen] = useState(() => new Map<string, number>())
  return { draft, setDraft, invalidTexts, setInvalidTexts, seen }
}

/** Edits, saves and discards the unsaved weights. */
export function editWeights(
  { draft, setDraft, invalidTexts, setInvalidTexts, seen }: UnsavedWeights,
  actions: InstanceActions,
  instances: readonly InstanceJson[],
) {
  // The field of an instance that has left can no longer be corrected.
  const hasInvalid =
    invalidTexts.size > 0 && instances.some((one) => invalidTexts.has(instanceRowKey(one)))
  const setWeight = (instance: InstanceJson, weight: number | string): void => {
    const key = instanceRowKey(instance)
    if (!draft.has(key) && !invalidTexts.has(key)) seen.set(key, instance.weight)
    const isEdited = typeof weight === 'number' && weight !== instance.weight
    setDraft(withEntry(draft, key, isEdited ? weight : undefined))
    setInvalidTexts(withEntry(invalidTexts, key, typeof weight === 'string' ? weight : undefined))
  }
  const save = async (): Promise<void> => {
    if (hasInvalid || draft.size === 0) return
    if (!(await actions.saveWeights(draft, seen, () => seen.clear()))) return
    for (const [key, weight] of draft) seen.set(key, weight)
    setDraft((now) => editsSince(draft, now))
  }
  const discard = (): void => {
    setDraft(NO_DRAFT)
    setInvalidTexts(NO_TEXTS)
  }
  return { draft, invalidTexts, hasInvalid, setWeight, save, discard }
}

/**
 * Returns each instance's share of DNS answers with the edited weights. The server computes them by
 * the rules of DNS, because a weight can also decide whether a standby or a fallback answers.
 */
export function useSharePreview(
  serviceId: ServiceIdParams,
  instances: readonly InstanceJson[],
  draft: WeightDraft,
) {
  const edits = useMemo(
    () =>
      instances.flatMap((instance) => {
        const { ip, port, cluster, isEphemeral } = instance
        const weight = draft.get(instanceRowKey(instance))
        return weight === undefined ? [] : [{ ip, port, cluster, isEphemeral, weight }]
      }),
    [instances, draft],
  )
  const { value, refusal, isEarlier, refetch } = useQuery(
    edits.length === 0 ? undefined : 'GET /service/routing',
    { ...serviceId, instances: JSON.stringify(edits) },
    affectsService(serviceId),
  )
  const rows = edits.length === 0 ? undefined : value?.instances
  const shares = useMemo(
    () => new Map(rows?.map((row) => [instanceRowKey(row), row.shares[0]])),
    [rows],
  )
  return {
    // The preview has the edited instances, and a thousand in all. Any others hardly change.
    shareOf: (instance: InstanceJson): number =>
      shares.get(instanceRowKey(instance)) ?? instance.share,
    refusal: edits.length === 0 ? undefined : refusal,
    retry: refetch,
    isPending: edits.length > 0 && (value === undefined || isEarlier),
  }
}

function withEntry<Value>(
  map: ReadonlyMap<string, Value>,
  key: string,
  value: Value | undefined,
): ReadonlyMap<string, Value> {
  const after = new Map(map)
  if (value === undefined) after.delete(key)
  else after.set(key, value)
  return after
}
