import type { ComponentChildren, ComponentProps } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { mayWriteConfigs, namespaceName } from '../../api/me.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId, updateRouteQuery } from '../../foundation/router.ts'
import { readOnlyReason, toastOnError } from '../../components/error-toast.ts'
import { Button } from '../../components/button.tsx'
import { requirePreview } from '../../components/guard.ts'
import { PageHeader } from '../../components/page-header.tsx'
import { PreviewFailure, PreviewPending } from '../../components/preview-notes.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { ChangeMessageField } from '../config-detail/change-message.tsx'
import { configsTexts } from '../config-list/texts.ts'
import { copyConfigs, copyProgress, namespaceReader, stopCopying } from './copy.ts'
import { ConfigDiff } from './config-diff.tsx'
import {
  hasCipherConfigs,
  losesEncryption,
  planConfigImport,
  type ComparedRevisions,
  type ConfigImportPlan,
  type ImportSource,
  type ImportStep,
} from './plan.ts'
import { confirmPlainText, confirmSkipping } from './questions.ts'
import { ImportSteps, type StepSelection } from './steps.tsx'
import { importTexts } from './texts.ts'
import { useComparison, type Comparison } from './use-comparison.ts'
import { useRejections, type Reasons, type Rejections } from './use-rejections.ts'

const NONE: ReadonlyMap<string, string> = new Map()
const EMPTY_PLAN: ConfigImportPlan = { steps: [], same: 0, gray: new Set() }

interface Props {
  readonly title: string
  readonly source: ImportSource
  /** The request that keeps `source` up to date. An archive has none. */
  readonly sourceQuery?: Pick<QueryState<unknown>, 'value' | 'refusal' | 'refetch'>
  /** The control for choosing another source. */
  readonly children: ComponentChildren
}

function useLocalConfigs() {
  return useQuery(
    'GET /configs',
    { namespaceId: namespaceId.value },
    ({ subject }) => subject === 'config',
  )
}

/** Previews which configs would be added to or replaced in this namespace, then copies them. */
export function ImportFlow({ title, source, sourceQuery, children }: Props) {
  const texts = importTexts()
  const localQuery = useLocalConfigs()
  const { count = 0, configs } = localQuery.value ?? {}
  const plan = useMemo(
    () => (configs === undefined ? EMPTY_PLAN : planConfigImport(source, configs)),
    [source, configs],
  )
  const configKey = currentRoute.value.query.get('config')
  const selection = useSelection(source)
  const selected = plan.steps.filter(
    (step) =>
      step.offer !== undefined &&
      (configKey === null ? selection.isTicked(step) : step.key === configKey),
  )
  const openStep = plan.steps.find(({ key }) => key === configKey)
  const steps = { all: plan.steps, selected, openStep }
  const copying = useCopying(source, steps, localQuery)
  const { targets, problemOf, isRejected, rejections, successes, review } = copying
  const copied = selected.filter(({ key }) => !isRejected(key))
  const replaced = copied.filter((step) => step.local !== undefined).length
  // After a failed request, the lists are old, and configs may no longer be identical.
  const isCurrent = configs !== undefined && !localQuery.refusal && !sourceQuery?.refusal
  const isTruncated = source.isCut || count > (configs?.length ?? 0)
  return (
    <>
      <ImportHeader
        title={configKey?.split('/')[1] ?? title}
        note={
          configKey === null ? isCurrent && texts.summary(countsOf(plan.steps), plan.same) : title
        }
      >
        <Actions note={configKey === null ? texts.replaces(replaced) : ''} targets={targets}>
          {configKey === null && <ReverseLink {...source} />}
        </Actions>
      </ImportHeader>
      {sourceQuery && <QueryResult query={sourceQuery}>{() => null}</QueryResult>}
      <Progress />
      {mayWriteConfigs.value && <CheckNote {...rejections} />}
      <Warnings
        {...{ source, isTruncated }}
        hasGray={copied.some(({ key }) => plan.gray.has(key))}
      />
      {configKey === null ? (
        <section class="panel">
          <div class="filters">
            {children}
            <SelectionNotice {...source} />
          </div>
          <QueryResult query={localQuery}>
            {() => <ImportSteps {...{ plan, problemOf, isRejected, choice: selection, source }} />}
          </QueryResult>
        </section>
      ) : (
        <QueryResult query={localQuery}>
          {() => (
            <ConfigDiff
              key={`${configKey} ${successes}`}
              name={configKey}
              source={source}
              problem={problemOf(configKey)}
              onLoad={(revisions) => review(configKey, revisions)}
            >
              {children}
            </ConfigDiff>
          )}
        </QueryResult>
      )}
    </>
  )
}

/** Says so while it is unknown which configs the namespace would reject. */
function CheckNote({ isPending, failure, retry }: Rejections) {
  if (failure !== undefined) return <PreviewFailure error={failure.error} retry={retry} />
  return isPending ? <PreviewPending /> : null
}

interface WarningsProps {
  readonly source: ImportSource
  readonly isTruncated: boolean
  /** True if a config that would be copied has a gray release in the target. */
  readonly hasGray: boolean
}

function Warnings({ source, isTruncated, hasGray }: WarningsProps) {
  const texts = importTexts()
  return (
    <>
      {hasCipherConfigs(source) && <p class="note warn above">{texts.cipherWarning}</p>}
      {isTruncated && <p class="note warn above">{texts.truncated}</p>}
      {hasGray && <p class="note warn above">{texts.grayContinues}</p>}
    </>
  )
}

interface Steps {
  readonly all: readonly ImportStep[]
  readonly selected: readonly ImportStep[]
  /** The config whose diff is open. */
  readonly openStep: ImportStep | undefined
}

interface Copying {
  readonly targets: readonly Target[]
  /** Returns why a config was not copied, or why it cannot be. */
  readonly problemOf: (key: string) => string | undefined
  readonly isRejected: (key: string) => boolean
  readonly rejections: Rejections
  /** Counts the copies that had no error. An open diff is loaded again after each. */
  readonly successes: number
  /** Records that the user is looking at a config's diff, which ends its error. */
  readonly review: Comparison['review']
}

/** Returns the buttons that copy configs, and what their last use has left to show. */
function useCopying(
  source: ImportSource,
  { all, selected, openStep }: Steps,
  { value: localList, refetch }: ReturnType<typeof useLocalConfigs>,
): Copying {
  const texts = importTexts()
  const comparison = useComparison(source, localList?.configs)
  const [failed, setFailed] = useState(NONE)
  const [successes, setSuccesses] = useState(0)
  const finish = (errors: ReadonlyMap<string, string>): void => {
    setFailed(errors)
    if (errors.size === 0) setSuccesses((count) => count + 1)
    refetch()
  }
  const labels = source.isArchive ? texts.importing : texts.copying
  const rejections = useRejections(source, all)
  const isRejected: Copying['isRejected'] = (key) => rejections.known.has(key)
  const copy = async (message: string): Promise<void> => {
    const target = namespaceId.value
    // The write of a single config is its own check.
    const rejected =
      openStep === undefined ? await requireCheck(() => rejections.check(selected), label) : NONE
    const valid = selected.filter(({ key }) => !rejected.has(key))
    if (valid.length === 0 || !(await confirmSkipping(rejected))) return
    if (!(await confirmPlainText(valid.filter(losesEncryption)))) return
    const reason = message || labels.from(source.name)
    const copies = valid.map(({ key, group, name, offer }) => {
      return { key, group, name, offer, compared: comparison.revisionsOf(key) }
    })
    finish(await copyConfigs(target, source, copies, reason, labels.done))
  }
  const to = namespaceName.value
  const count = selected.filter((step) => step === openStep || !isRejected(step.key)).length
  const label = openStep === undefined ? labels.multiple(count, to) : labels.single(to)
  const targets = [
    ...(openStep
      ? reverseTargets(source, openStep, comparison.revisionsOf(openStep.key), finish)
      : []),
    ...(count > 0 ? [{ label, mayWrite: mayWriteConfigs.value, copy }] : []),
  ]
  const review: Copying['review'] = (key, revisions) => {
    comparison.review(key, revisions)
    setFailed((before) => new Map([...before].filter(([other]) => other !== key)))
    // The lists must not be older than the diff, or the config would count as changed again.
    refetch()
    source.refetch?.()
  }
  const problemOf: Copying['problemOf'] = (key) => {
    if (comparison.hasChanged(key)) return texts.hasChanged
    const rejection = rejections.known.get(key)
    return failed.get(key) ?? (rejection && texts.willBeRejected(rejection))
  }
  return { targets, problemOf, isRejected, rejections, successes, review }
}

/**
 * Waits for the check before a copy. Rejects with a `CancelledError` if the user cancels or leaves
 * the page. The check of a large archive can outlast the time limit of a preview, so Retry goes on
 * waiting for the same check, and starts another only if that one has failed.
 */
function requireCheck(check: () => Promise<Reasons>, title: string): Promise<Reasons> {
  let started: Promise<Reasons> | undefined
  const forget = (error: unknown): never => {
    started = undefined
    throw error
  }
  return requirePreview(() => (started ??= check().catch(forget)), title)
}

/**
 * A link that swaps the two compared namespaces, so that the user can copy configs from the current
 * namespace to the other. Renders nothing if the source is a ZIP file.
 */
function ReverseLink({ name, other }: ImportSource) {
  if (other === undefined) return null
  return (
    <a class="button" href={other.href}>
      {importTexts().into(name)}
    </a>
  )
}

/**
 * Returns a list with one button definition, which copies the displayed config from the current
 * namespace to the one it is compared with. The list is empty if the comparison is with a ZIP file,
 * or if the current namespace lacks the config.
 */
function reverseTargets(
  { name, other, refetch }: ImportSource,
  step: ImportStep,
  { source, target }: ComparedRevisions,
  finish: (errors: ReadonlyMap<string, string>) => void,
): readonly Target[] {
  if (other === undefined || step.local === undefined) return []
  const { id, mayWrite } = other
  const { copying } = importTexts()
  const copy = async (message: string): Promise<void> => {
    const read = namespaceReader(namespaceId.value)
    const reason = message || copying.from(namespaceName.value)
    const isLosing = losesEncryption({ offer: step.local, local: step.offer })
    if (isLosing && !(await confirmPlainText([step]))) return
    const failed = await copyConfigs(
      id,
      { read },
      [{ ...step, offer: step.local, compared: { source: target, target: source } }],
      reason,
      copying.done,
    )
    finish(failed)
    refetch?.()
  }
  return [{ label: copying.single(name), mayWrite, copy }]
}

/**
 * Tracks which configs are selected for copying. At first, these are the configs that the user
 * has chosen to clone, or those of an archive that overwrite nothing.
 */
function useSelection({ only, isArchive }: ImportSource): StepSelection {
  const [ticks, setTicks] = useState<ReadonlyMap<string, boolean>>(new Map())
  return {
    isTicked: ({ key, local }) =>
      ticks.get(key) ?? ((isArchive && local === undefined) || only !== undefined),
    tick: (steps, isOn) => {
      setTicks(new Map([...ticks, ...steps.map(({ key }) => [key, isOn] as const)]))
    },
  }
}

function SelectionNotice({ only, other }: ImportSource) {
  const texts = importTexts()
  if (only === undefined) return null
  return (
    <>
      <span class="quiet">{texts.onlySelected(only.size)}</span>
      {other !== undefined && (
        <button type="button" class="link" onClick={() => updateRouteQuery({ chosen: '' })}>
          {texts.allDifferences}
        </button>
      )}
    </>
  )
}

function countsOf(steps: readonly ImportStep[]): readonly [number, number, number] {
  const added = steps.filter(({ local }) => local === undefined).length
  const localOnlyCount = steps.filter(({ offer }) => offer === undefined).length
  return [added, steps.length - added - localOnlyCount, localOnlyCount]
}

export function ImportHeader(props: ComponentProps<typeof PageHeader>) {
  return <PageHeader trail={<a href={linkTo(['configs'])}>{configsTexts().title}</a>} {...props} />
}

interface Target {
  /** The label of the copy button. */
  readonly label: string
  readonly mayWrite: boolean
  readonly copy: (message: string) => Promise<void>
}

/** The copy buttons. The last is the primary one, which copies into this namespace. */
function Actions({
  note,
  targets,
  children,
}: {
  note: string
  targets: readonly Target[]
  children: ComponentChildren
}) {
  const [message, setMessage] = useState('')
  // The checks and questions come before the copy has a progress.
  const [isBusy, setBusy] = useState(false)
  const start = async (copy: Target['copy']): Promise<void> => {
    setBusy(true)
    await toastOnError(copy(message))
    setBusy(false)
  }
  return (
    <div class="actions">
      {targets.length > 0 && <ChangeMessageField value={message} write={setMessage} />}
      {note !== '' && <span class="quiet">{note}</span>}
      {children}
      {targets.map(({ label, mayWrite, copy }, i) => {
        const isReady = mayWrite && !isBusy && copyProgress.value === undefined
        return (
          <button
            key={label}
            type="button"
            class={i === targets.length - 1 ? 'button main' : 'button'}
            aria-disabled={!isReady}
            title={readOnlyReason(mayWrite)}
            onClick={() => isReady && void start(copy)}
          >
            {label}
          </button>
        )
      })}
    </div>
  )
}

function Progress() {
  const texts = importTexts()
  const { value } = copyProgress
  if (value === undefined) return null
  return (
    <div class="note above">
      <progress value={value.done} max={value.all} aria-label={texts.progress} />
      <span>{texts.doneOf(value.done, value.all)}</span>
      <span class="end">
        <Button variant="small" text={texts.stop} onClick={stopCopying} />
      </span>
    </div>
  )
}
