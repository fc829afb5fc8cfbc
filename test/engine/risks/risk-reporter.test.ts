import { PLAIN } from '../releases/release.ts'
import { expect, test } from 'vitest'
import type { Action } from '../../../src/engine/auth/actions.ts'
import type { Grant } from '../../../src/engine/auth/authorizer.ts'
import {
  reportRisks,
  type FoundRisks,
  type RiskReporterDeps,
} from '../../../src/engine/risks/risk-reporter.ts'
import { ref } from '../../core/registry/build.ts'
import { build } from '../build.ts'

const REASON = 'member c did not answer'

test('a name whose use is unknown is only counted if the caller may not read it', async () => {
  const { clock } = await build()
  const nameUses = { read: async () => ({ uses: [], unknownReason: REASON }) }
  const deps = { clock, nameUses, listSubscribers: async () => [] } as unknown as RiskReporterDeps
  const grant = {
    may: ({ name }: { readonly name: string }) => name === 'open',
    mayAccessRecords: (_verb: string, name: string) => name === 'open.example.',
  } as unknown as Grant<Action>
  const names = ['open.nacos.', 'secret.nacos.', 'open.example.', 'secret.example.']
  const found = {
    risks: names.map((name) => ({ kind: 'name_in_use', name })),
    subjectOf: (name: string) =>
      name.endsWith('.nacos.') ? { ref: ref(name.replace('.nacos.', '')) } : name,
  } as unknown as FoundRisks

  expect(await reportRisks(deps, grant, PLAIN, found)).toMatchObject({
    unobservedNames: 4,
    unknownUses: [
      { name: 'open.nacos', reason: REASON },
      { name: 'open.example', reason: REASON },
    ],
  })
})
