import { useState } from 'preact/hooks'
import type { ConfigResponse } from '../../../api/configs.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { fillText } from '../../components/fill-text.ts'
import { FormDialog, FormField } from '../../components/form-dialog.tsx'
import { SegmentedControl } from '../../components/select.tsx'
import { grayReleasesOf, type GrayRelease } from '../config-list/gray-releases.ts'
import { isIpAddress } from '../config-list/is-ip-address.ts'
import { NAME_PATTERN } from '../config-list/new-config.tsx'
import { fetchConfig, postConfig, type GrayTarget } from '../config-list/publish.ts'
import { configsTexts } from '../config-list/texts.ts'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'
import type { ConfigEditor } from './use-config-editor.ts'
import { useEdit } from '../../components/use-edit.ts'
import { baseOf, reconcileDraft } from './draft.ts'
import { formOf } from './publish-draft.ts'

const MODES = ['addresses', 'tag'] as const
/** The most client addresses that the dialog offers as checkboxes. Others must be typed. */
const SUGGESTIONS_MAX = 100
const TAG_LIST_ID = 'listener-tags'

interface Props {
  readonly editor: ConfigEditor
  readonly onClose: () => void
}

/** A dialog that publishes the draft to the clients at some addresses or with a label. */
export function StartGrayDialog({ editor, onClose }: Props) {
  const texts = grayTexts()
  const [mode, setMode] = useState<(typeof MODES)[number]>('addresses')
  const [addressText, setAddressText] = useState('')
  const [tag, setTag] = useState('')
  const addresses = splitAddresses(addressText)
  const target: GrayTarget = mode === 'tag' ? { tag } : { addresses }
  const label = mode === 'tag' ? texts.tagChannel(tag) : texts.betaChannel
  const releaseIn = (config: ConfigResponse): GrayRelease | undefined =>
    grayReleasesOf(config).find((entry) => entry.target.tag === target.tag)
  const edit = useEdit(editor.config, {
    read: () => fetchConfig(editor.configId),
    fieldsOf(config) {
      const release = releaseIn(config)
      return { [label]: release === undefined ? '' : configTexts().version(release.number) }
    },
  })
  const save = (): Promise<void> =>
    edit.save({ [label]: texts.start }, (_, from) =>
      startGrayRelease(editor, target, releaseIn(from)),
    )
  const replaced = releaseIn(editor.config)
  const clients = editor.clients.value?.clients ?? []
  const matching = clients.filter((client) =>
    mode === 'tag' ? client.tag === tag : addresses.includes(client.address),
  )
  return (
    <FormDialog
      name="start-gray"
      title={texts.title}
      confirmText={texts.start}
      isReady={mode === 'tag' ? tag !== '' : addresses.length > 0}
      save={save}
      onClose={onClose}
    >
      <p>{texts.text}</p>
      <SegmentedControl
        label={texts.selectBy}
        variant="gray-mode"
        all={MODES}
        value={mode}
        textOf={(option) => texts.modes[option]}
        onSelect={setMode}
      />
      {mode === 'tag' ? (
        <TagField
          known={clients.flatMap((client) => client.tag ?? [])}
          text={tag}
          setText={setTag}
        />
      ) : (
        <AddressFields
          known={clients.map(({ address }) => address)}
          text={addressText}
          setText={setAddressText}
        />
      )}
      <div class="effect">
        <p>{texts.matching(matching.length)}</p>
        {replaced && <p class="note warn">{describeReplacement(replaced, addresses)}</p>}
      </div>
    </FormDialog>
  )
}

/** Says which release a new one replaces, and which addresses a new beta leaves out. */
function describeReplacement(
  { number, target }: GrayRelease,
  addresses: readonly string[],
): string {
  const texts = grayTexts()
  const left = target.addresses?.filter((address) => !addresses.includes(address)) ?? []
  const replaces = texts.replaces(configTexts().version(number))
  return left.length === 0 ? replaces : `${replaces} ${texts.loseBeta(left.join(', '))}`
}

interface FieldProps {
  /** The values of the current listeners, with duplicates. */
  readonly known: readonly string[]
  readonly text: string
  readonly setText: (text: string) => void
}

function splitAddresses(text: string): readonly string[] {
  return [...new Set(text.split(/[\s,;，]+/).filter(Boolean))]
}

function AddressFields({ known, text, setText }: FieldProps) {
  const addresses = splitAddresses(text)
  const toggle = (ip: string): void => {
    const rest = addresses.filter((address) => address !== ip)
    setText((rest.length === addresses.length ? [...rest, ip] : rest).join(', '))
  }
  return (
    <>
      {known.length > 0 && (
        <ul class="offered">
          {[...new Set(known)].slice(0, SUGGESTIONS_MAX).map((ip) => (
            <li key={ip}>
              <label>
                <input
                  type="checkbox"
                  checked={addresses.includes(ip)}
                  onChange={() => toggle(ip)}
                />
                <span class="mono">{ip}</span>
              </label>
            </li>
          ))}
        </ul>
      )}
      <FormField
        label={grayTexts().addresses}
        value={text}
        spellcheck={false}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
    </>
  )
}

function TagField({ known, text, setText }: FieldProps) {
  const texts = grayTexts()
  const option = <code>nacos.app.conn.labels=Vipserver-Tag={text || 'blue'}</code>
  return (
    <>
      <FormField
        label={texts.tag}
        pattern={NAME_PATTERN}
        maxLength={16}
        title={texts.tagRule}
        list={TAG_LIST_ID}
        value={text}
        spellcheck={false}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <datalist id={TAG_LIST_ID}>
        {[...new Set(known)].slice(0, SUGGESTIONS_MAX).map((tag) => (
          <option key={tag} value={tag} />
        ))}
      </datalist>
      <div class="effect">
        <p>{fillText(texts.tagHint, { option })}</p>
      </div>
    </>
  )
}

async function startGrayRelease(
  { configId, draft, setConfig }: ConfigEditor,
  target: GrayTarget,
  replaced: GrayRelease | undefined,
): Promise<void> {
  if (draft === undefined) return
  const texts = grayTexts()
  const invalid = target.addresses?.find((address) => !isIpAddress(address))
  if (invalid !== undefined) throw new Error(texts.notAnAddress(invalid))
  // A promotion merges only what is published after the start, so the draft must be up to date.
  const fresh = await fetchConfig(configId)
  const result = reconcileDraft(draft, baseOf(fresh, draft.base.type))
  const isDescribed = result.kind === 'described' && result.draft.collisions === undefined
  if (result.kind !== 'current' && !isDescribed) {
    setConfig(fresh)
    throw new Error(texts.draftOutdated)
  }
  await postConfig(configId, {
    ...(await formOf(configId, isDescribed ? result.draft : draft)),
    target,
    expected: { revision: fresh.revision, number: replaced?.number ?? null },
    expectedMd5: replaced?.md5 ?? '',
  })
  toast(texts.started)
  await toastOnError(fetchConfig(configId).then(setConfig))
}

/** A dialog that confirms a publish during gray releases, and offers to stop each of them. */
export function PublishDuringGrayDialog({
  editor,
  publish,
  onClose,
}: Props & { publish: (stop: readonly GrayRelease[]) => Promise<void> }) {
  const texts = grayTexts()
  // The page is live, but the user may stop only the releases that the dialog has shown.
  const [releases, setReleases] = useState(() => grayReleasesOf(editor.config))
  // A tagged release may be a permanent variant, so only the beta is stopped by default.
  const [stopping, setStopping] = useState<readonly string[]>(['trial'])
  const toggle = (channel: string, isOn: boolean): void => {
    setStopping(isOn ? [...stopping, channel] : stopping.filter((other) => other !== channel))
  }
  const stop = releases.filter(({ channel }) => stopping.includes(channel))
  const save = async (): Promise<void> => {
    const fresh = await fetchConfig(editor.configId)
    const current = grayReleasesOf(fresh)
    const unseen = current.filter(({ channel, number }) =>
      releases.every((seen) => seen.channel !== channel || seen.number !== number),
    )
    if (unseen.length === 0) return publish(stop)
    editor.setConfig(fresh)
    setReleases(current)
    setStopping(stopping.filter((ticked) => unseen.every(({ channel }) => channel !== ticked)))
    throw new Error(texts.grayChanged)
  }
  return (
    <FormDialog
      name="publish-during-gray"
      title={texts.publishTitle}
      confirmText={publishLabel(editor, stop)}
      save={save}
      onClose={onClose}
    >
      <p>{texts.publishText}</p>
      <ul class="offered">
        {releases.map(({ channel, number, by, target: { addresses, tag } }) => (
          <li key={channel}>
            <label>
              <input
                type="checkbox"
                checked={stopping.includes(channel)}
                onChange={({ currentTarget }) => toggle(channel, currentTarget.checked)}
              />
              {tag === undefined ? texts.stopBeta(addresses.join(', ')) : texts.stopTagged(tag)}
            </label>{' '}
            <span class="quiet">
              {configTexts().version(number)} {by !== null && configsTexts().by(by)}
            </span>
          </li>
        ))}
      </ul>
    </FormDialog>
  )
}

/**
 * Returns the label of a publish button, with the number of listeners that the formal release
 * reaches once the gray releases in `stop` have ended.
 */
export function publishLabel(
  { config, clients }: ConfigEditor,
  stop: readonly GrayRelease[],
): string {
  const all = clients.value?.clients ?? []
  const kept = grayReleasesOf(config)
    .filter(({ channel }) => !stop.some((release) => release.channel === channel))
    .map(({ target }) => target)
  const count = all.filter((client) =>
    kept.every(({ addresses, tag }) => tag !== client.tag && !addresses?.includes(client.address)),
  ).length
  return count === all.length
    ? configTexts().publish(count)
    : grayTexts().publishToSome(count, all.length)
}
