import { expect, test } from 'vitest'
import { parseNamespaceId } from '../../../src/core/registry/ids.ts'
import { ContentValidator } from '../../../src/engine/config/content-validator.ts'
import type { ContentChecks } from '../../../src/engine/ports.ts'
import { publicationOf, refOf } from '../configs.ts'

const FAULT = { line: 3, column: 5, reason: 'found "secret"' }

/** A mock checker for which `x` is a syntax error and `y` cannot be checked. */
const checks: ContentChecks = {
  check: async (_type, text) => (text === 'x' ? FAULT : text === 'y' ? 'unread' : 'good'),
}

test('invalid content is logged, and rejected in a strict namespace', async () => {
  const strict = parseNamespaceId('strict')
  const events: unknown[] = []
  const rules = new ContentValidator({
    checks,
    telemetry: { count: () => undefined, event: (...event) => events.push(event) },
    namespaces: {
      rulesOf: (id) => ({
        configsMax: undefined,
        contentBytesMax: undefined,
        isStrict: id === strict,
      }),
    },
  })
  const admit = (
    text: string,
    namespace = strict,
    more = {},
    name = 'a',
  ): Promise<void> | undefined =>
    rules.validate({ ...refOf(name), namespace }, publicationOf(text, { type: 'json', ...more }))
  expect(admit('x', parseNamespaceId(''))).toBeUndefined()
  await expect(admit('x')).rejects.toThrow(
    'the content is not valid json: found "secret" (line 3, column 5)',
  )
  await expect(admit('y')).rejects.toMatchObject({ code: 'too_large' })
  await admit('{}')
  expect(admit('x', strict, { type: 'text' })).toBeUndefined()
  // Without a type the file extension decides, but only in a strict namespace.
  await expect(admit('x', strict, { type: 'text' }, 'a.json')).rejects.toThrow('not valid json')
  expect(admit('x', parseNamespaceId(''), { type: 'text' }, 'a.json')).toBeUndefined()
  expect(admit('x', strict, { encryptedDataKey: 'k' })).toBeUndefined()
  expect(rules.checked).toEqual({ good: 1, faulty: 3, unread: 1 })
  expect(events).toHaveLength(3)
  expect(JSON.stringify(events)).not.toContain('secret')
})
