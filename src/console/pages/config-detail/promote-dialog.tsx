import { useMemo, useState } from 'preact/hooks'
import type { PromotionPreviewResponse } from '../../../api/configs.ts'
import { callRoute, ApiRequestError } from '../../api/client.ts'
import type { Params } from '../../api/routes.ts'
import { FormDialog } from '../../components/form-dialog.tsx'
import { grayReleasesOf, saveGrayRelease, type GrayRelease } from '../config-list/gray-releases.ts'
import { fetchConfig, type ConfigIdParams } from '../config-list/publish.ts'
import { CHOICES, ConflictChoices, resolvedText, type Choice } from './conflict.tsx'
import { grayTexts } from './gray-texts.ts'
import { mergeThreeWay, type MergeSection } from './merge.ts'
import { configTexts } from './texts.ts'
import { announcePublish } from './publish-draft.ts'
import type { ConfigEditor } from './use-config-editor.ts'
import { confirmContent } from './use-syntax-check.ts'
import { VersionDiff } from './version-diff.tsx'

/** The value of the `casMd5` header that expects no formal release. */
const NO_MD5 = '0'
const NO_CHOICES: ReadonlyMap<number, Choice> = new Map()

/** A gray release with the versions that its promotion has to reconcile. */
export interface Promotion extends PromotionPreviewResponse {
  readonly release: GrayRelease
}

export async function fetchPromotion(
  configId: ConfigIdParams,
  release: GrayRelease,
): Promise<Promotion> {
  const params = paramsOf(configId, release)
  return { ...(await callRoute('GET /config/promotion', params)), release }
}

function paramsOf(
  configId: ConfigIdParams,
  { target: { tag } }: GrayRelease,
): Params<'GET /config/promotion'> {
  return { ...configId, ...(tag === undefined ? { beta: true } : { tag }) }
}

/** Returns true if promoting replaces encrypted content with plain text, as the dialog warns. */
function dropsDataKey({ gray, published }: Promotion): boolean {
  return Boolean(published?.encryptedDataKey) && gray.encryptedDataKey === ''
}

/** Returns true if a gray release was overtaken, and can be merged with the later change. */
function isMergeable({ isOvertaken, base, gray, published }: Promotion): boolean {
  return isOvertaken && [base, gray, published].every((text) => text?.encryptedDataKey === '')
}

/** Merges an overtaken gray release. Returns undefined if that is unnecessary or impossible. */
function mergeOf(promotion: Promotion): readonly MergeSection[] | undefined {
  const { base, gray, published } = promotion
  if (!isMergeable(promotion) || base === null || published === null) return undefined
  return mergeThreeWay(base.content, gray.content, published.content)
}

interface Props {
  readonly editor: ConfigEditor
  readonly loaded: Promotion
  readonly onClose: () => void
}

/** Shows what all clients will receive, including what was published during the gray release. */
export function PromoteDialog({ editor, loaded, onClose }: Props) {
  const texts = grayTexts()
  const { version, both, plainTextReason } = configTexts()
  const [promotion, setPromotion] = useState(loaded)
  const [choiceMap, setChoiceMap] = useState(NO_CHOICES)
  const { isOvertaken, gray, published } = promotion
  const parts = useMemo(() => mergeOf(promotion), [promotion])
  const content = parts === undefined ? gray.content : resolvedText(parts, choiceMap)
  const overwrites = isOvertaken && parts === undefined
  const current = published === null ? texts.noVersion : version(published.number)
  const save = async (): Promise<void> => {
    try {
      await promote(editor, promotion, parts && content)
    } catch (error) {
      if (!(error instanceof ApiRequestError) || error.status !== 409) throw error
      const fresh = await fetchPromotion(editor.configId, promotion.release)
      if (JSON.stringify(fresh) === JSON.stringify(promotion)) throw error
      setPromotion(fresh)
      setChoiceMap(NO_CHOICES)
      throw new Error(texts.changedAgain, { cause: error })
    }
  }
  return (
    <FormDialog
      name="promote-gray"
      title={texts.promoteTitle(version(gray.number))}
      confirmText={overwrites ? texts.overwrite : isOvertaken ? texts.merge : texts.promote}
      isDestructive={overwrites}
      isReady={content !== undefined}
      {...{ save, onClose }}
    >
      <p>
        {texts.promoteText} {grayReleasesOf(editor.config).length > 1 && texts.othersContinue}
      </p>
      {dropsDataKey(promotion) && <p class="note warn">{plainTextReason}</p>}
      {isOvertaken && <OvertakenNote {...promotion} parts={parts} />}
      {parts !== undefined && (
        <div class="conflict">
          <ConflictChoices
            {...{ parts, choiceMap, setChoiceMap }}
            choices={CHOICES}
            names={{ mine: texts.title, theirs: current, both }}
          />
        </div>
      )}
      {content !== undefined && <ResultDiff {...{ promotion, current, content }} />}
    </FormDialog>
  )
}

function ResultDiff({
  promotion,
  current,
  content,
}: {
  promotion: Promotion
  /** The name of the current version. */
  current: string
  content: string
}) {
  const { published, about, promotedAbout } = promotion
  const type = promotedTypeOf(promotion)
  const before = {
    title: current,
    content: published?.content ?? '',
    attributes: { ...about, type: published?.type ?? type },
  }
  const after = { title: grayTexts().result, content, attributes: { ...promotedAbout, type } }
  return <VersionDiff before={{ ...before, note: '' }} after={{ ...after, note: '' }} type={type} />
}

/** Returns the resulting format. A merge keeps a later change of it, unless the release has one. */
function promotedTypeOf(promotion: Promotion): string {
  const { gray, base, published } = promotion
  const isKept = isMergeable(promotion) && gray.type === base?.type
  return isKept ? (published?.type ?? gray.type) : gray.type
}

function OvertakenNote({
  published,
  parts,
}: Promotion & { parts: readonly MergeSection[] | undefined }) {
  const texts = grayTexts()
  const hasConflict = parts?.some((part) => !('same' in part))
  return (
    <p class="note warn">
      <span>
        <b>
          {published === null
            ? texts.deletedSince
            : texts.publishedSince(configTexts().version(published.number), published.by)}
        </b>{' '}
        {hasConflict === undefined
          ? texts.cannotMerge
          : hasConflict
            ? texts.choose
            : texts.isMerged}
      </span>
    </p>
  )
}

/** Publishes the gray release, or `merged` in its place. Rejects if `promotion` is outdated. */
async function promote(
  editor: ConfigEditor,
  promotion: Promotion,
  merged: string | undefined,
): Promise<void> {
  const { configId, draft, setDraft, ownContent } = editor
  const { isOvertaken, release, gray, published, revision, promotedAbout } = promotion
  const content = merged ?? gray.content
  const type = promotedTypeOf(promotion)
  if (
    merged !== undefined &&
    !(await confirmContent(configId.dataId, { ...gray, content, type }, published?.content))
  ) {
    throw new Error(grayTexts().invalidMerge)
  }
  const [config, saved] = await Promise.all([
    fetchConfig(configId),
    saveGrayRelease(configId, release),
  ])
  ownContent.current = content
  await callRoute(
    merged === undefined ? 'POST /config/promote' : 'POST /config/merge',
    {
      ...paramsOf(configId, release),
      md5: gray.md5,
      expected: JSON.stringify({ revision }),
      ...(merged === undefined
        ? { force: isOvertaken || dropsDataKey(promotion) }
        : { content, type }),
    },
    { headers: { casmd5: published?.md5 ?? NO_MD5 } },
  )
  // The draft from which the gray release was started has now been published.
  if (draft?.content === gray.content) setDraft(undefined)
  const written = { content, type, about: promotedAbout }
  await announcePublish({ ...editor, config }, written, saved === undefined ? [] : [saved])
}
