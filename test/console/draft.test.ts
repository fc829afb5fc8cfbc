import { expect, test } from 'vitest'
import {
  collisionsOf,
  rebase,
  reconcileDraft,
  type DraftBase,
  type ConfigDraft,
} from '../../src/console/pages/config-detail/draft.ts'
import { NO_DETAILS } from '../../src/console/pages/config-list/attributes.ts'

const BASE: DraftBase = {
  number: 1,
  md5: '1',
  content: 'one',
  type: 'text',
  encryptedDataKey: 'k1',
}
const NOW: DraftBase = { number: 2, md5: '2', content: 'two', type: 'yaml', encryptedDataKey: 'k2' }
const DRAFT: ConfigDraft = { base: BASE, content: 'mine', type: 'text', message: '' }

test('contents with different encryption keys are never merged by line', () => {
  const own = { ...DRAFT, content: 'one\nmore' }
  const parts = [{ mine: ['one', 'more'], theirs: ['two'] }]
  expect(reconcileDraft(own, NOW)).toEqual({ kind: 'conflict', parts })
  expect(reconcileDraft(own, { ...NOW, content: 'one', encryptedDataKey: 'k1' })).toMatchObject({
    kind: 'merged',
    draft: { content: 'one\nmore', encryptedDataKey: 'k1' },
  })
})

test('a draft that only changes the message adopts the published content, type and key', () => {
  const { number: _number, md5: _md5, ...published } = NOW
  const draft = { ...published, base: NOW, message: 'because' }
  expect(reconcileDraft({ ...DRAFT, content: 'one', message: 'because' }, NOW)).toEqual({
    kind: 'merged',
    draft,
  })
})

test('rebasing keeps the most recently chosen type, and the key follows the content', () => {
  expect(rebase(DRAFT, NOW)).toMatchObject({ type: 'yaml', encryptedDataKey: 'k1' })
  expect(rebase({ ...DRAFT, type: 'json' }, NOW)).toMatchObject({ type: 'json' })
})

test('a draft saved by an older version uses the published key', () => {
  const { encryptedDataKey: _key, ...base } = BASE
  expect(reconcileDraft({ ...DRAFT, base, content: 'two', type: 'yaml' }, NOW)).toEqual({
    kind: 'published',
  })
})

test("a colleague's format or details replace the draft's only where it has left them alone", () => {
  const about = { ...NO_DETAILS, description: 'old' }
  const draft = { ...DRAFT, base: { ...BASE, revision: '1', about } }
  const reformatted = { ...draft.base, revision: '2', type: 'yaml' }
  expect(reconcileDraft(draft, reformatted)).toMatchObject({
    kind: 'merged',
    draft: { type: 'yaml', collisions: undefined },
  })
  expect(rebase({ ...draft, type: 'json' }, reformatted).collisions).toEqual(['type'])

  const described = { ...draft.base, revision: '2', about: { ...about, description: 'new' } }
  expect(reconcileDraft(draft, described)).toMatchObject({
    kind: 'described',
    draft: { collisions: undefined },
  })
  expect(collisionsOf(rebase({ ...draft, restored: about }, described))).toEqual([
    { name: 'description', before: 'new', after: 'old' },
  ])
})

test('a draft that creates a config keeps its format when somebody else is first', () => {
  const base = { number: null, md5: '', content: '', type: 'text', about: null }
  const rebased = rebase({ ...DRAFT, base }, { ...NOW, about: NO_DETAILS })
  expect(rebased).toMatchObject({ type: 'text', collisions: ['type'] })
})
