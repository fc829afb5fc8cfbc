import { expect, test } from 'vitest'
import type { ConfigRow } from '../../src/api/configs.ts'
import {
  isEncryptedStep,
  hasCipherConfigs,
  losesEncryption,
  planConfigImport,
} from '../../src/console/pages/config-import/plan.ts'

function row(name: string, md5: string, isEncrypted = false): ConfigRow {
  const published = { type: 'text', bytes: 1, number: 1, at: '', by: null, message: '' }
  return {
    ...published,
    id: name,
    group: 'G',
    name,
    md5,
    revision: md5,
    clients: 0,
    hasTrial: false,
    tags: [],
    isEncrypted,
  }
}

test('differing encrypted configs are marked as not comparable', () => {
  const source = {
    name: 'prod',
    isArchive: false,
    isCut: false,
    offers: [row('plain', '1'), row('secret', '1', true), row('same', '1', true)],
    read: () => Promise.reject(new Error('not read here')),
  }
  const here = [row('plain', '2'), row('secret', '2', true), row('same', '1', true)]
  const { steps, same } = planConfigImport(source, here)
  expect(steps.map((step) => [step.name, isEncryptedStep(step)])).toEqual([
    ['plain', false],
    ['secret', true],
  ])
  expect(same).toBe(1)
})

test.each([
  ['plain text over ciphertext', row('a', '1'), row('a', '2', true), true],
  ['the same ciphertext from an archive', row('a', '1'), row('a', '1', true), false],
  ['ciphertext over ciphertext', row('a', '1', true), row('a', '2', true), false],
  ['plain text over plain text', row('a', '1'), row('a', '2'), false],
  ['a new config', row('a', '1'), undefined, false],
])('only a copy that drops a data key loses encryption: %s', (_, offer, local, expected) => {
  expect(losesEncryption({ offer, local })).toBe(expected)
})

test('only an archive with cipher- configs needs a warning', () => {
  const plain = { group: 'G', name: 'db', md5: '', type: 'text' }
  const offers = [plain, { ...plain, name: 'cipher-aes-db' }]
  expect(hasCipherConfigs({ isArchive: true, offers })).toBe(true)
  expect(hasCipherConfigs({ isArchive: true, offers: [plain] })).toBe(false)
  expect(hasCipherConfigs({ isArchive: false, offers })).toBe(false)
})
