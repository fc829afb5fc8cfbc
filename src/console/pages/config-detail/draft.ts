import type { ConfigAbout, ConfigResponse, ConfigVersion } from '../../../api/configs.ts'
import {
  diffAttributes,
  fillDetails,
  NO_DETAILS,
  type AttributeChange,
  type AttributeName,
  type Attributes,
} from '../config-list/attributes.ts'
import { splitTextLines } from './line-diff.ts'
import { mergeThreeWay, mergedTextOf, type MergeSection } from './merge.ts'

/** The state of the config on which a draft is based. */
export interface DraftBase {
  readonly number: number | null
  /** The MD5 of the content, or '' if the config did not exist. */
  readonly md5: string
  readonly content: string
  readonly type: string
  /** The config's encrypted data key. Absent in drafts saved by older Cairn versions. */
  readonly encryptedDataKey?: string | undefined
  /** The revision that a publication of the draft expects. Absent in older drafts, like `about`. */
  readonly revision?: string | undefined
  /** The config's details, or null if it did not exist. */
  readonly about?: ConfigAbout | null | undefined
}

/** An unpublished edit of a config, stored in the browser until it is published or discarded. */
export interface ConfigDraft {
  readonly base: DraftBase
  readonly content: string
  readonly type: string
  /** The change message to publish with the draft. */
  readonly message: string
  /** The description, application and tags of a config that does not exist yet. */
  readonly about?: ConfigAbout | undefined
  /** The description, application and tags that a rollback restores. */
  readonly restored?: ConfigVersion['about']
  /**
   * The Nacos `encryptedDataKey` that belongs to the draft's content. If absent, the key of the
   * release in `base` applies. The two can differ if the draft was copied from an old version or a
   * beta release.
   */
  readonly encryptedDataKey?: string | undefined
  /**
   * The attributes that somebody else has changed since the draft began, and to which the draft
   * gives another value. The user must confirm them before the draft is published.
   */
  readonly collisions?: readonly AttributeName[] | undefined
  /** Set if a publication of the draft got no reply, so that it may have succeeded. */
  readonly isUnconfirmed?: true | undefined
}

/** Returns the current state of a config. `type` is the format of a config that does not exist. */
export function baseOf({ published, revision, about }: ConfigResponse, type: string): DraftBase {
  if (published === null)
    return { number: null, md5: '', content: '', type, encryptedDataKey: '', revision, about }
  const { number, md5, content, type: now, encryptedDataKey } = published
  return { number, md5, content, type: now, encryptedDataKey, revision, about }
}

/**
 * Returns the details that a config has if a draft changes none. A deleted config gets back those
 * that it had last, as in a rollback. `versions` is its history, newest first.
 */
export function keptDetailsOf(
  { about }: DraftBase,
  versions: readonly ConfigVersion[],
): ConfigAbout {
  return about ?? { ...NO_DETAILS, ...versions.find(({ of }) => of === 'all')?.about }
}

/** Returns the details that publishing a draft sets. `kept` is the result of `keptDetailsOf`. */
export function draftDetailsOf(
  { base, about, restored }: ConfigDraft,
  kept: ConfigAbout,
): ConfigAbout {
  // If somebody else has created the config first, a field that this user left empty stays theirs.
  const own = about && base.about ? fillDetails(kept, about) : about
  return { ...(own ?? kept), ...restored }
}

function attributesOf({ type, about }: DraftBase): Attributes {
  return { ...(about ?? NO_DETAILS), type }
}

/** Returns how a draft changes the format and the details of its base. */
export function draftAttributeChanges(draft: ConfigDraft): readonly AttributeChange[] {
  const before = attributesOf(draft.base)
  return diffAttributes(before, { ...draftDetailsOf(draft, before), type: draft.type })
}

/** Returns the changes by which a draft would replace what somebody else has set meanwhile. */
export function collisionsOf(draft: ConfigDraft): readonly AttributeChange[] {
  return draftAttributeChanges(draft).filter(({ name }) => draft.collisions?.includes(name))
}

/** The result of reconciling a draft with a change that was made in the meantime. */
export type ReconcileResult =
  | { readonly kind: 'current' }
  /** The draft equals the current release. */
  | { readonly kind: 'published' }
  /** `described` means that only the config's details have changed. */
  | { readonly kind: 'described' | 'merged' | 'deleted'; readonly draft: ConfigDraft }
  | { readonly kind: 'conflict'; readonly parts: readonly MergeSection[] }

/**
 * Brings a draft up to date. The cases are tested in this order:
 *
 * 1. The release is the same, so at most the details have changed.
 * 2. The config was deleted.
 * 3. The draft has been published.
 * 4. The draft has no text of its own, and takes the new one.
 * 5. Both have edited the text, which is merged line by line.
 */
export function reconcileDraft(draft: ConfigDraft, now: DraftBase): ReconcileResult {
  const { base, content, type } = draft
  if (isSameRelease(base, now)) {
    if (base.revision === now.revision) return { kind: 'current' }
    return { kind: 'described', draft: rebase(draft, now) }
  }
  const next = rebase(draft, now)
  if (now.md5 === '') return { kind: 'deleted', draft: { ...next, type } }
  const isSameKey = hasSameKey(draft, now)
  if (content === now.content && isSameKey && draftAttributeChanges(next).length === 0)
    return { kind: 'published' }
  if (content === base.content && hasSameKey(draft, base)) {
    return { kind: 'merged', draft: { ...next, ...contentOf(now) } }
  }
  // Content encrypted with different keys cannot be merged line by line.
  const parts = isSameKey
    ? mergeThreeWay(base.content, content, now.content)
    : [{ mine: splitTextLines(content), theirs: splitTextLines(now.content) }]
  const merged = mergedTextOf(parts)
  if (merged === undefined) return { kind: 'conflict', parts }
  return { kind: 'merged', draft: { ...next, content: merged } }
}

/** Returns the published format. Without a release, `type` is only a guess from the data ID. */
function storedTypeOf({ md5, type }: DraftBase): string | undefined {
  return md5 === '' ? undefined : type
}

function isSameRelease(before: DraftBase, after: DraftBase): boolean {
  const { md5, type, encryptedDataKey = after.encryptedDataKey } = before
  return md5 === after.md5 && type === after.type && encryptedDataKey === after.encryptedDataKey
}

/**
 * Returns the draft rebased onto the current release `now`, with its content unchanged. Its config
 * type becomes that of the release, unless the user has changed the type, or is creating the
 * config.
 */
export function rebase(draft: ConfigDraft, now: DraftBase): ConfigDraft {
  const { base, type, encryptedDataKey = base.encryptedDataKey } = draft
  const next = {
    ...draft,
    encryptedDataKey,
    base: now,
    type: type === storedTypeOf(base) ? now.type : type,
  }
  // A deletion leaves nothing that the draft could overwrite.
  const theirs =
    now.about === null
      ? []
      : diffAttributes(
          { ...base.about, type: storedTypeOf(base) },
          { ...now.about, type: storedTypeOf(now) },
        )
  const contested = new Set([...(draft.collisions ?? []), ...theirs.map(({ name }) => name)])
  const names = draftAttributeChanges(next).map(({ name }) => name)
  const collisions = names.filter((name) => contested.has(name))
  return { ...next, collisions: collisions.length === 0 ? undefined : collisions }
}

/** Returns a release's content together with the key needed to decrypt it. */
export function contentOf({
  content,
  encryptedDataKey,
}: DraftBase): Pick<ConfigDraft, 'content' | 'encryptedDataKey'> {
  return { content, encryptedDataKey }
}

/** Returns true if the draft and the release use the same encryption key. */
export function hasSameKey({ base, encryptedDataKey }: ConfigDraft, other: DraftBase): boolean {
  const key = encryptedDataKey ?? base.encryptedDataKey
  return key === undefined || key === other.encryptedDataKey
}

/** Applies an edit to a draft. A data key belongs to one ciphertext, so new content has none. */
export function editDraft(draft: ConfigDraft, change: Partial<ConfigDraft>): ConfigDraft {
  const next = { ...draft, ...change }
  if (next.content === draft.content || 'encryptedDataKey' in change) return next
  return { ...next, encryptedDataKey: dataKeyOf({ ...next, encryptedDataKey: undefined }) }
}

/** Returns the data key to publish with a draft. */
export function dataKeyOf({ base, content, encryptedDataKey }: ConfigDraft): string {
  return encryptedDataKey ?? (content === base.content ? (base.encryptedDataKey ?? '') : '')
}
