import type { ConfigVersionResponse, ConfigVersion } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { mayWriteConfigs, otherNamespaces } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, deferredGoTo, linkTo, updateRouteQuery } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toast } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { Time } from '../../components/time.tsx'
import { diffAttributes, type SomeAttributes } from '../config-list/attributes.ts'
import { configsTexts } from '../config-list/texts.ts'
import { VersionDiff, type TitledText } from './version-diff.tsx'
import { grayTexts } from './gray-texts.ts'
import { configTexts } from './texts.ts'
import { channelLabel, formalVersionOf } from './version-labels.ts'
import type { ConfigEditor } from './use-config-editor.ts'

const NOW = 'now'

/** Lists a config's versions, or compares the two versions named in the URL. */
export function HistoryTab({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const { query } = currentRoute.value
  const from = query.get('from')
  const to = query.get('to')
  if (editor.versions.length === 0) {
    return <section class="panel empty-page">{texts.noHistory}</section>
  }
  const isComparing = from !== null && to !== null && query.get('view') !== 'list'
  if (!isComparing) return <Versions editor={editor} />
  return <VersionComparison key={`${from} ${to}`} editor={editor} from={from} to={to} />
}

function Versions({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  const { versions, configId } = editor
  const { query } = currentRoute.value
  const releases = versions.filter(({ what }) => what === 'published')
  const from = Number(query.get('from') ?? releases[1]?.number)
  const to = Number(query.get('to') ?? releases[0]?.number)
  const readable = releases.length
  const picks = [texts.from, texts.to].map((text) => [text, 'narrow pick'] as const)
  const last = (
    <th class="num">
      <span class="hidden">{texts.rollBack}</span>
      {readable > 1 && (
        <Button
          variant="small narrow"
          text={texts.compareTwo}
          onClick={() => updateRouteQuery({ from: `${from}`, to: `${to}`, view: '' })}
        />
      )}
    </th>
  )
  return (
    <section class="panel">
      <VirtualTable
        caption={texts.tabs.history}
        heads={[
          ...(readable > 1 ? picks : []),
          texts.versionOf,
          texts.author,
          texts.time,
          [texts.changeNote, 'narrow'],
          last,
        ]}
        items={versions}
        keyOf={({ number }) => String(number)}
        row={(version) => (
          <tr>
            {readable > 1 && (
              <>
                <VersionRadio name="from" version={version} selected={from} />
                <VersionRadio name="to" version={version} selected={to} />
              </>
            )}
            <VersionCells version={version} editor={editor} />
          </tr>
        )}
      />
      <HistoryLinks {...configId} />
    </section>
  )
}

function HistoryLinks({ groupName, dataId }: ConfigEditor['configId']) {
  const texts = configTexts()
  return (
    <div class="foot">
      <a href={linkTo(['changes'], { what: 'config', search: dataId })}>{texts.detailEdits}</a>
      {otherNamespaces.value.length > 0 && (
        <a href={linkTo(['configs', 'compare'], { config: `${groupName}/${dataId}` })}>
          {texts.compareNamespaces}
        </a>
      )}
    </div>
  )
}

function VersionRadio({
  name,
  version: { number, what },
  selected,
}: {
  name: 'from' | 'to'
  version: ConfigVersion
  selected: number
}) {
  const texts = configTexts()
  return (
    <td class="narrow">
      {what === 'published' && (
        <input
          type="radio"
          name={name}
          checked={number === selected}
          aria-label={`${texts[name]}: ${texts.version(number)}`}
          onChange={() => updateRouteQuery({ [name]: String(number), view: 'list' })}
        />
      )}
    </td>
  )
}

function VersionCells({ version, editor }: { version: ConfigVersion; editor: ConfigEditor }) {
  const texts = configTexts()
  const { number, by, address: from, at, message, what, of } = version
  const isCurrent = number === formalVersionOf(editor.versions, editor.now.md5)
  const isGrayEnd = what === 'deleted' && of !== 'all'
  return (
    <>
      <td>
        <b>{number}</b>
        {isCurrent && <span class="tag good after">{texts.current}</span>}
        {what === 'deleted' && of === 'all' && <span class="tag bad after">{texts.deleted}</span>}
        {of !== 'all' && (
          <span class={`tag long after ${isGrayEnd ? '' : 'warn'}`}>{channelLabel(of)}</span>
        )}
        {isGrayEnd && <span class="tag long">{grayTexts().ended}</span>}
      </td>
      <td title={from}>{by ?? <span class="faint">{from}</span>}</td>
      <td class="quiet nowrap">
        <Time at={at} />
      </td>
      <td class="narrow reason">{message}</td>
      <td class="num nowrap">
        {what === 'published' && !isCurrent && mayWriteConfigs.value && (
          <Button
            variant="small plain"
            text={texts.rollBack}
            label={texts.rollBackTo(number)}
            onClick={() => restoreAsDraft(editor, number)}
          />
        )}
      </td>
    </>
  )
}

/** Loads an old version into the draft for review. Nothing is published yet. */
async function restoreAsDraft(editor: ConfigEditor, number: number): Promise<void> {
  const texts = configTexts()
  const { configId, draft, setDraft, now } = editor
  const navigate = deferredGoTo()
  const load = async (): Promise<void> => {
    const old = await callRoute('GET /config/version', { ...configId, number })
    const { content, type = 'text', encryptedDataKey = '' } = old
    const restored = findChangedAttributes(editor, number)
    setDraft({
      base: now,
      content,
      type,
      encryptedDataKey,
      restored,
      message: texts.rollbackNote(number),
    })
  }
  if (!(await toastOnError(load()))) return
  navigate(['configs', configId.groupName, configId.dataId, 'review'])
  toast(texts.isInDraft(number), draft && (() => setDraft(draft)))
}

/** Returns the attributes that a rollback restores, or undefined if they would stay the same. */
function findChangedAttributes(
  { versions, config }: ConfigEditor,
  number: number,
): ConfigVersion['about'] {
  // A version that an older release replaced has none, but a deletion since then has.
  const old =
    versions.find((version) => version.number === number)?.about ??
    versions.find(({ of }) => of === 'all')?.about
  const present = config.published && config.about
  // The attributes that an older release did not record stay as they are.
  return diffAttributes({ ...present }, { ...present, ...old }).length === 0 ? undefined : old
}

function VersionComparison({
  editor,
  from,
  to,
}: {
  editor: ConfigEditor
  from: string
  to: string
}) {
  const texts = configTexts()
  const { configId } = editor
  const latest = formalVersionOf(editor.versions, editor.now.md5)
  const numberOf = (text: string): number => Number(text === NOW ? latest : text)
  const route = 'GET /config/version'
  const before = useQuery(route, { ...configId, number: numberOf(from) }, 'once')
  const after = useQuery(route, { ...configId, number: numberOf(to) }, 'once')
  const back = linkTo(['configs', configId.groupName, configId.dataId, 'history'])
  const number = numberOf(from)
  return (
    <>
      <div class="actions above">
        <a class="button small" href={back}>
          {texts.backToList}
        </a>
        {mayWriteConfigs.value && number !== latest && (
          <Button
            variant="small"
            text={texts.rollBackTo(number)}
            onClick={() => restoreAsDraft(editor, number)}
          />
        )}
      </div>
      <QueryResult query={before}>
        {(old) => (
          <QueryResult query={after}>
            {(next) => <TwoVersions before={old} after={next} editor={editor} />}
          </QueryResult>
        )}
      </QueryResult>
    </>
  )
}

function TwoVersions({
  before,
  after,
  editor: { config },
}: {
  before: ConfigVersionResponse
  after: ConfigVersionResponse
  editor: ConfigEditor
}) {
  // The history has the details of a formal release only once that release has been replaced.
  const [aboutBefore, aboutAfter] = [before, after].map(({ number, about }) =>
    number === config.published?.number ? config.about : about,
  )
  const hasDetails = Boolean(aboutBefore && aboutAfter)
  return (
    <VersionDiff
      before={toTitledText(before, hasDetails ? { ...aboutBefore } : {})}
      after={toTitledText(after, hasDetails ? { ...aboutAfter } : {})}
      type={after.type ?? 'text'}
    />
  )
}

function toTitledText(
  { number, by, at, content, type }: ConfigVersionResponse,
  details: SomeAttributes,
): TitledText {
  const note = [by === null ? '' : configsTexts().by(by), new Date(at).toLocaleDateString()]
  return {
    title: configTexts().version(number),
    note: note.filter(Boolean).join(', '),
    content,
    attributes: { ...details, type },
  }
}
