import type { ComponentChildren } from 'preact'
import type { InstanceJson } from '../../../api/services.ts'
import { serverNow } from '../../api/client.ts'
import { me } from '../../api/me.ts'
import { linkTo } from '../../foundation/router.ts'
import { readOnlyReason } from '../../components/error-toast.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { isPhone } from '../../foundation/is-mobile.ts'
import { Button } from '../../components/button.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { Icon } from '../../components/icon.tsx'
import { Menu } from '../../components/menu.tsx'
import { denialTexts } from '../../components/denial-texts.ts'
import { FailureNote, StateLabel } from '../../components/state.tsx'
import { shortTime, Time } from '../../components/time.tsx'
import { answerReasonTexts } from '../dns/reason-texts.ts'
import type { InstanceActions } from './actions.ts'
import { detailTexts } from './admin-texts.ts'
import { InstanceTags } from './instance-details.tsx'
import {
  lastInstanceWarning,
  sharedAddressWarning,
  silenceWarning,
  subscriberWarning,
} from './drain-safety.ts'
import { isFree } from './free-times.ts'
import { OverrideNote } from './override-note.tsx'
import { instanceOwners } from './owners.tsx'
import { describeCheckError } from '../../components/check-error-texts.ts'
import { drainTexts, instanceNoteTexts } from './note-texts.tsx'
import { serviceTexts } from './texts.tsx'
import { WeightField } from './weight-field.tsx'
import { formatInstanceEndpoint, type ServiceWithSubscribers } from './instance-params.ts'
import { isDisabled } from './instance-requests.ts'

/** The number of metadata tags shown in a row. The rest appear in its details. */
const TAGS_MAX = 3

interface Props {
  readonly service: ServiceWithSubscribers
  readonly instance: InstanceJson
  readonly actions: InstanceActions
  /** The instance's share of DNS answers, including unsaved weight edits. */
  readonly share: number
  readonly weight: number
  /** The text of the weight field, if it is no valid weight. */
  readonly invalidText: string | undefined
  readonly mayWrite: boolean
  /** Converts a desired share of DNS answers (0 to 1) into the weight that the instance needs. */
  readonly weightFor: (share: number) => number
  readonly onWeightChange: (weight: number | string) => void
  /** Saves all edited weights. */
  readonly onSave: () => void
  /** Opens the instance's metadata dialog. */
  readonly onEdit: () => void
  /** The content of the expanded row, or false while it is collapsed. */
  readonly details: ComponentChildren
  readonly onToggle: () => void
}

export function InstanceTableRow(props: Props) {
  const { service, instance, actions, share, weight, invalidText, mayWrite, onEdit } = props
  const { weightFor, onWeightChange, onSave, details, onToggle } = props
  const texts = serviceTexts()
  const address = formatInstanceEndpoint(instance)
  const lastWarning = lastInstanceWarning(service)
  // Do not suggest disabling the last instance.
  const using = lastWarning === undefined ? subscriberWarning(service, instance) : undefined
  const note = drainNoteOf(service, instance, lastWarning ?? using) ?? noteOf(instance)
  const disabledReason = readOnlyReason(mayWrite)
  const offlineUntil = offlineUntilOf(instance)
  const hasMore = note !== undefined || offlineUntil !== undefined || details !== false
  // On phones the weight field has no column of its own.
  const field = (
    <WeightField
      {...{ address, weight, invalidText, mayWrite, weightFor, onWeightChange, onSave }}
    />
  )
  return (
    <>
      <tr class={hasMore ? 'open' : ''}>
        <td>
          <Address address={address} isExpanded={details !== false} onToggle={onToggle} />
          <InstanceTags service={service} instance={instance} />
          <OverrideNote instance={instance} />
          {isPhone.value && (
            <small class="weighs quiet">
              {texts.weight} {field} <span class="hidden">{texts.share}</span>{' '}
              {texts.shareOf(share)}
            </small>
          )}
        </td>
        <td class="nowrap">
          <StateLabel instance={instance} />{' '}
          <small class="narrow faint since">{texts.since(<Time at={sinceOf(instance)} />)}</small>
          {/* The note below the row has the cause of an instance that should get traffic. */}
          {instance.state !== 'unhealthy' && <FailureNote failure={instance.failure} />}
        </td>
        <td class="narrow">{!isPhone.value && field}</td>
        <td class="narrow">
          <ShareBar share={share} />
        </td>
        <td class="wide rest">
          <Metadata instance={instance} />
        </td>
        <td class="num nowrap">
          <span class="row-end">
            <Buttons {...{ instance, actions, disabledReason, onEdit }} />
          </span>
        </td>
      </tr>
      {hasMore && (
        <tr class="more">
          <td colSpan={6}>
            {note !== undefined && (
              <div class={`note ${note.variant}`}>
                <span>{note.text}</span>
                <span class="end">
                  <NoteButton {...{ instance, actions, disabledReason, using }} />
                </span>
              </div>
            )}
            {offlineUntil !== undefined && (
              <p class="note">{detailTexts().offlineUntil(shortTime(offlineUntil))}</p>
            )}
            {details}
          </td>
        </tr>
      )}
    </>
  )
}

function Address(props: { address: string; isExpanded: boolean; onToggle: () => void }) {
  const { address, isExpanded, onToggle } = props
  return (
    <span class="instance-address">
      <button
        type="button"
        class="icon"
        aria-label={detailTexts().detailsOf(address)}
        aria-expanded={isExpanded}
        onClick={onToggle}
      >
        <Icon name={isExpanded ? 'down' : 'right'} />
      </button>
      <Copyable text={address} />
    </span>
  )
}

function ShareBar({ share }: { share: number }) {
  return (
    <span class={`share${share === 0 ? ' faint' : ''}`}>
      <i>
        <b style={{ width: `${share * 100}%` }} />
      </i>
      <span>{serviceTexts().shareOf(share)}</span>
    </span>
  )
}

/** Orders the tags of a row: the version first, and the keys that frameworks add last. */
function rankOf(key: string): number {
  if (key === 'version') return 0
  return /^(?:preserved|management|cairn|dns)\./.test(key) ? 2 : 1
}

function Metadata({ instance }: { instance: InstanceJson }) {
  // `OwnerMark` or `SharedOwnerNote` already shows the owner.
  const hasMark = instanceOwners(instance).length > 0
  const all = Object.entries(instance.metadata)
    .filter(([key]) => !hasMark || key !== 'cairn.owner')
    .toSorted(([a], [b]) => rankOf(a) - rankOf(b))
    .map(([key, value]) => `${key}=${value}`)
  return (
    <span class="tags" title={all.join('\n')}>
      {all.slice(0, TAGS_MAX).map((tag) => (
        <span key={tag} class="tag">
          {tag}
        </span>
      ))}
      {all.length > TAGS_MAX && <span class="tag">+{all.length - TAGS_MAX}</span>}
    </span>
  )
}

interface ButtonProps extends Pick<Props, 'instance' | 'actions'> {
  /** The reason why the buttons are disabled, or undefined if they are enabled. */
  readonly disabledReason: string | undefined
}

function Buttons({
  instance,
  actions,
  disabledReason,
  onEdit,
}: ButtonProps & Pick<Props, 'onEdit'>) {
  const texts = serviceTexts()
  const { state } = instance
  const isOff = isDisabled(instance)
  const isOverridden = Boolean(instance.override)
  return (
    <>
      {state === 'well' && (
        <ActionButton
          text={texts.drain}
          disabledReason={disabledReason}
          act={() => actions.drain(instance)}
        />
      )}
      {(instance.reason === 'switched_off' || instance.drain !== null) && (
        <ActionButton
          text={texts.returnToService}
          disabledReason={disabledReason}
          act={() => actions.returnToService(instance)}
        />
      )}
      <Menu label={texts.moreFor(formatInstanceEndpoint(instance))}>
        {!isOff && (
          <ActionButton
            text={texts.takeOffline}
            disabledReason={disabledReason}
            act={() => actions.setEnabled(instance, false)}
          />
        )}
        {instance.drain === null && (
          <ActionButton
            text={texts.drain}
            disabledReason={disabledReason}
            act={() => actions.drain(instance)}
          />
        )}
        <ActionButton text={texts.editMetadata} disabledReason={disabledReason} act={onEdit} />
        {isOverridden && (
          <ActionButton
            text={texts.removeOverride}
            disabledReason={disabledReason}
            act={() => actions.clearOverride(instance)}
          />
        )}
        <ActionButton
          text={texts.remove}
          disabledReason={disabledReason}
          act={() => actions.remove(instance)}
        />
      </Menu>
    </>
  )
}

/** Returns when an instance comes online again, if it was taken offline for a limited time. */
function offlineUntilOf({ override }: InstanceJson): string | undefined {
  return override?.set.enabled === false ? override.ends['enabled'] : undefined
}

function NoteButton(props: ButtonProps & { readonly using: string | undefined }) {
  const { instance, actions, disabledReason, using } = props
  const texts = serviceTexts()
  if (instance.drain !== null) {
    if (using === undefined) return null
    return (
      <ActionButton
        text={texts.takeOffline}
        disabledReason={disabledReason}
        act={() => actions.extendDrain(instance)}
      />
    )
  }
  if (instance.reason !== 'silent') return null
  return (
    <>
      {instance.refused !== undefined && me.value?.isAdmin === true && (
        <a class="button small plain" href={linkTo(['people'])}>
          {shellTexts().accessControl}
        </a>
      )}
      <ActionButton
        text={texts.remove}
        disabledReason={disabledReason}
        act={() => actions.remove(instance)}
      />
    </>
  )
}

/** A row action button. It stays focusable when disabled, so that it can show the reason. */
function ActionButton({
  text,
  disabledReason,
  act,
}: {
  text: string
  disabledReason: string | undefined
  act: () => unknown
}) {
  return (
    <Button
      variant="small plain"
      text={text}
      disabledReason={disabledReason}
      ignoresSecondClick
      onClick={act}
    />
  )
}

/** Returns when an instance's state began. A failure may have begun during an earlier drain. */
function sinceOf({ state, failure, since, isDrained, drainedAt }: InstanceJson): string {
  if (isDrained || state === 'draining') return drainedAt ?? since
  return state === 'unhealthy' ? (failure?.since ?? since) : since
}

/** Returns a note on why DNS omits the instance and what happens next, or undefined. */
function noteOf(instance: InstanceJson) {
  const texts = instanceNoteTexts()
  const { reason, refused, heardAt, removedAt, error } = instance
  const since = sinceOf(instance)
  if (reason === 'silent') {
    const times = [bold(heardAt), bold(removedAt)] as const
    const text =
      refused === undefined
        ? texts.heartbeatTimeout(...times)
        : texts.heartbeatsRejected(denialTexts().reasons[refused], ...times)
    return { variant: 'bad', text }
  }
  if (reason === 'pending') {
    const text = texts.pending(bold(since), describeCheckError(error ?? '', instance.waitedMs))
    return { variant: error === null ? 'warn' : 'bad', text }
  }
  if (instance.isStaged) return { variant: 'warn', text: texts.staged }
  if (reason === 'failed_check' && instance.isLeftUnhealthy)
    return { variant: 'bad', text: texts.leftUnhealthy }
  if (reason === 'failed_check')
    return {
      variant: 'bad',
      text: texts.failedCheck(bold(since), describeCheckError(error ?? '', instance.waitedMs)),
    }
  if (reason === 'told_unhealthy')
    return { variant: 'bad', text: texts.markedUnhealthy(bold(since)) }
  if (reason === 'weight_zero') return { variant: '', text: texts.weightZero }
  const { excluded } = instance
  if (reason !== null || excluded === undefined) return undefined
  const isConflict = excluded === 'superseded' || excluded === 'contested'
  return { variant: isConflict ? 'bad' : '', text: answerReasonTexts()[excluded] }
}

/** Returns undefined unless the instance is drained. */
function drainNoteOf(
  service: ServiceWithSubscribers,
  instance: InstanceJson,
  /** The reason why stopping the instance is not yet safe, if the row already knows one. */
  knownWarning: string | undefined,
) {
  if (instance.drain === null) return undefined
  const { outAt, clearAt } = instance.drain
  const free = service.freeTimes?.find(
    ({ ip, port }) => ip === instance.ip && port === instance.port,
  )
  const warning = knownWarning ?? sharedAddressWarning(service, instance) ?? silenceWarning(free)
  const texts = drainTexts()
  if (free !== undefined && isFree(free)) {
    if (warning !== undefined) return { variant: 'warn', text: `${texts.cachesExpired} ${warning}` }
    const text = (
      <>
        <b>{texts.safeToStop}</b> {texts.safeSince(bold(clearAt))}
      </>
    )
    return { variant: 'good', text }
  }
  const isStillInDns = instance.state !== 'off' && serverNow() < Date.parse(outAt)
  if (isStillInDns) return { variant: 'warn', text: texts.stillInDns(bold(outAt)) }
  if (free === undefined) return { variant: 'warn', text: texts.outOfDns }
  if (free.isServed) return { variant: 'warn', text: texts.addressServed }
  if (free.isNeeded) return { variant: 'warn', text: texts.isNeeded }
  if (free.offeredBy.length > 0)
    return { variant: 'warn', text: texts.offeredBy(free.offeredBy.join(', ')) }
  return {
    variant: 'warn',
    text: (
      <>
        {texts.removedFromDns(bold(free.freeAt), warning)} {texts.waitsFor[free.waitsFor]}
      </>
    ),
  }
}

function bold(at: string | null) {
  return at === null ? undefined : <b>{shortTime(at, true)}</b>
}
