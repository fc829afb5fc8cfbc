import { useEffect, useState } from 'preact/hooks'
import { namespace } from '../../api/me.ts'
import { namespaceId } from '../../foundation/router.ts'
import { findRejection } from '../config-detail/use-syntax-check.ts'
import { checkWrites, type PlannedWrite } from './check-writes.ts'
import { losesEncryption, type ImportSource, type ImportStep } from './plan.ts'

/** Why the selected namespace would reject configs, by key. */
export type Reasons = ReadonlyMap<string, string>

export interface Rejections {
  /** The result of the latest checks. It is empty until the first has ended. */
  readonly known: Reasons
  /** True while the page's own check of all steps waits for the server. */
  readonly isPending: boolean
  /** Set if that check has failed, so that `known` may lack some configs. */
  readonly failure: { readonly error: unknown } | undefined
  /** Repeats that check. */
  readonly retry: () => void
  /** Checks these steps now. Rejects if the server cannot tell. */
  readonly check: (steps: readonly ImportStep[]) => Promise<Reasons>
}

/** The verdict on each version of a source's config, by its key, MD5 and format. */
type Verdicts = Map<string, string | undefined>

/** Finds the configs that the selected namespace would reject, before any is copied. */
export function useRejections(source: ImportSource, all: readonly ImportStep[]): Rejections {
  const [verdicts] = useState<Verdicts>(() => new Map())
  const [known, setKnown] = useState<Reasons>(new Map())
  const [isPending, setPending] = useState(false)
  const [failure, setFailure] = useState<Rejections['failure']>()
  const [retries, setRetries] = useState(0)
  const check = async (steps: readonly ImportStep[], signal?: AbortSignal): Promise<Reasons> => {
    const reasons = await (source.isArchive
      ? checkArchive(source, steps)
      : checkSyntax(source, steps, verdicts, signal))
    const checked = new Set(steps.map(({ key }) => key))
    if (signal?.aborted !== true)
      setKnown(
        (before) => new Map([...[...before].filter(([key]) => !checked.has(key)), ...reasons]),
      )
    return reasons
  }
  // An archive is uploaded for each check, so a change of the target does not repeat it.
  const subject = source.isArchive ? all.length > 0 : all
  useEffect(() => {
    const controller = new AbortController()
    const end = (result: Rejections['failure']): void => {
      if (controller.signal.aborted) return
      setPending(false)
      setFailure(result)
    }
    // Each poll of a source namespace repeats the check, which then usually needs no request.
    setPending(source.isArchive ? all.length > 0 : lacksVerdicts(all, verdicts))
    check(all, controller.signal).then(
      () => end(undefined),
      (error: unknown) => end({ error }),
    )
    return () => controller.abort()
  }, [subject, namespace.value?.isStrict, retries])
  const retry = (): void => {
    setFailure(undefined)
    setRetries(retries + 1)
  }
  return { known, isPending, failure, retry, check }
}

function versionOf({ key, offer }: ImportStep): string {
  return `${key} ${offer?.md5} ${offer?.type}`
}

/** Returns true if `checkSyntax` has to ask the server about one of these steps. */
function lacksVerdicts(steps: readonly ImportStep[], verdicts: Verdicts): boolean {
  if (namespace.value?.isStrict !== true) return false
  return steps.some((step) => step.offer !== undefined && !verdicts.has(versionOf(step)))
}

async function checkArchive(source: ImportSource, steps: readonly ImportStep[]): Promise<Reasons> {
  const target = namespaceId.value
  const writes: PlannedWrite[] = []
  for (const step of steps) {
    const { key, group, name: dataId, offer } = step
    // The server refuses plain text for an encrypted config, but the page asks the user about that.
    if (offer === undefined || losesEncryption(step)) continue
    const { content = '', type = '' } = (await source.read(offer)).published ?? {}
    const { description: desc = '', app: appName = '', labels = [] } = offer
    const details = { desc, appName, config_tags: labels.join(',') }
    writes.push({ key, form: { group, dataId, content, type, ...details } })
  }
  return new Map(await checkWrites(target, writes))
}

/** Another namespace has accepted these configs, so only a strict one can reject their content. */
async function checkSyntax(
  source: ImportSource,
  steps: readonly ImportStep[],
  verdicts: Verdicts,
  signal: AbortSignal | undefined,
): Promise<Reasons> {
  const reasons = new Map<string, string>()
  if (namespace.value?.isStrict !== true) return reasons
  for (const step of steps) {
    const { key, name, offer } = step
    if (offer === undefined || signal?.aborted === true) continue
    const version = versionOf(step)
    if (!verdicts.has(version)) {
      const { published } = await source.read(offer)
      verdicts.set(version, published === null ? undefined : await findRejection(name, published))
    }
    const reason = verdicts.get(version)
    if (reason !== undefined) reasons.set(key, reason)
  }
  return reasons
}
