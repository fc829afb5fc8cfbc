import { expect, test } from 'vitest'
import {
  rebase,
  reconcileDraft,
  type DraftBase,
  type ConfigDraft,
} from '../../src/console/pages/config-detail/draft.ts'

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
