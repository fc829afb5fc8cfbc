import { currentRoute, linkTo } from '../../foundation/router.ts'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { Time } from '../../components/time.tsx'
import { configsTexts } from '../config-list/texts.ts'
import { describeAttributeChange } from '../config-detail/attribute-diff.tsx'
import {
  attributeChangesOf,
  isEncryptedStep,
  type ConfigImportPlan,
  type ImportSource,
  type ImportStep,
} from './plan.ts'
import { importTexts } from './texts.ts'

export interface StepSelection {
  readonly isTicked: (step: ImportStep) => boolean
  readonly tick: (steps: readonly ImportStep[], isOn: boolean) => void
}

interface Props {
  readonly plan: ConfigImportPlan
  readonly source: ImportSource
  /** Returns why a config was not copied, or why it cannot be. */
  readonly problemOf: (key: string) => string | undefined
  readonly isRejected: (key: string) => boolean
  readonly choice: StepSelection
}

/** Lists the differing configs, with checkboxes to select those to copy. */
export function ImportSteps({ plan, source, problemOf, isRejected, choice }: Props) {
  const { isTicked, tick } = choice
  const texts = importTexts()
  const { steps } = plan
  if (steps.length === 0) return <p class="empty-page">{texts.noDifferences}</p>
  const offered = steps.filter(({ offer }) => offer !== undefined)
  const hasEncrypted = steps.some((step) => step.offer && step.local && isEncryptedStep(step))
  return (
    <>
      {hasEncrypted && <p class="note">{texts.encryptedNote}</p>}
      <VirtualTable
        caption={texts.caption}
        heads={[
          <th class="pick">
            <input
              type="checkbox"
              aria-label={configsTexts().selectAll}
              checked={offered.length > 0 && offered.every(isTicked)}
              disabled={offered.length === 0}
              onChange={({ currentTarget }) => tick(offered, currentTarget.checked)}
            />
          </th>,
          configsTexts().config,
          texts.local,
          [source.name, 'narrow'],
        ]}
        items={steps}
        keyOf={({ key }) => key}
        isHigh={(step) =>
          step.offer?.originalKey !== undefined || attributeChangesOf(step).length > 0
        }
        row={(step) => (
          <Row
            step={step}
            error={problemOf(step.key)}
            isTicked={isTicked(step)}
            isRejected={isRejected(step.key)}
            hasGray={plan.gray.has(step.key)}
            tick={tick}
          />
        )}
      />
    </>
  )
}

function Row({
  step,
  error,
  isTicked,
  isRejected,
  hasGray,
  tick,
}: {
  step: ImportStep
  error: string | undefined
  isTicked: boolean
  isRejected: boolean
  hasGray: boolean
  tick: StepSelection['tick']
}) {
  const texts = importTexts()
  const { key, group, name, offer, local } = step
  const { path, query } = currentRoute.value
  const attributes = attributeChangesOf(step).map(describeAttributeChange).join(' · ')
  const compare = linkTo(path, { ...Object.fromEntries(query), config: key })
  return (
    <tr>
      <td class="pick">
        {offer !== undefined && (
          <input
            type="checkbox"
            aria-label={configsTexts().select(name)}
            checked={isTicked && !isRejected}
            disabled={isRejected}
            onChange={({ currentTarget }) => tick([step], currentTarget.checked)}
          />
        )}
      </td>
      <td class="config-name">
        <a class="name" href={compare}>
          {name}
        </a>
        {group !== 'DEFAULT_GROUP' && <span class="tag after">{group}</span>}
        {hasGray && <span class="tag warn after">{configsTexts().gray}</span>}
        {offer?.originalKey !== undefined && (
          <p class="config-details quiet">{texts.renamedFrom(offer.originalKey)}</p>
        )}
        {attributes !== '' && (
          <p class="config-details quiet">
            <span>{attributes}</span>
          </p>
        )}
      </td>
      <td class="copy-state">
        {error === undefined ? (
          <>
            {local === undefined && <span class="tag">{texts.isMissing}</span>}
            {local !== undefined && offer !== undefined && (
              <span class="tag warn">
                {isEncryptedStep(step) && local.md5 !== offer.md5
                  ? texts.isEncrypted
                  : texts.isDifferent}
              </span>
            )}
            {offer === undefined && <span class="tag">{texts.isLocalOnly}</span>}{' '}
            {local !== undefined && <LastChange {...local} />}
          </>
        ) : (
          <StatusBadge icon="bad" text={error} />
        )}
      </td>
      <td class="narrow">{offer !== undefined && <LastChange {...offer} />}</td>
    </tr>
  )
}

/** Shows when and by whom a config was last changed. Archives lack this data. */
function LastChange({ at, by }: { at?: string; by?: string | null }) {
  if (at === undefined) return null
  return (
    <span class="quiet">
      <Time at={at} /> {by && configsTexts().by(by)}
    </span>
  )
}
