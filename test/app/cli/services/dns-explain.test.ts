import { ok } from 'node:assert'
import { expect, test } from 'vitest'
import { createExplainHandler } from '../../../../src/app/server/dns/explain.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import { Explainer, type Explanation } from '../../../../src/core/dns/explain/explainer.ts'
import type { ReadOwnAccount } from '../../../../src/engine/auth/actions.ts'
import type { Grant } from '../../../../src/engine/auth/authorizer.ts'
import { NamespaceAliases } from '../../../../src/engine/namespaces/namespace-aliases.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { at, DnsFixture } from '../../../core/dns/answer/fixture.ts'
import { ref } from '../../../core/registry/build.ts'
import { build } from '../../../engine/build.ts'

const CLIENT = '203.0.113.5'

/** Explains the chain `a` → `b` → `c` for a caller who may read only the given namespaces. */
async function explainAs(...readable: readonly string[]): Promise<Explanation> {
  const dns = new DnsFixture({ bytes: 1 << 20 })
  dns.put(ref('a', 'g', 'web'), [at('b.g.prod.nacos')])
  dns.put(ref('b', 'g', 'prod'), [at('c.g.web.nacos')])
  dns.put(ref('c', 'g', 'web'), [at('10.0.0.1')])
  const resolved = resolveSettings(
    { file: undefined, env: {}, flags: [] },
    { name: 'vm', cores: 1 },
  )
  ok('settings' in resolved)
  const explain = createExplainHandler({
    zones: () => [],
    records: (await build()).member.records.store,
    explainer: new Explainer(dns.memory, dns.settings, new SeededRng(1)),
    aliases: new NamespaceAliases(dns),
    titleOf: (id) => id,
    snapshot: () => dns.snapshot,
    settings: resolved.settings,
    forwarding: { isEnabled: true },
    visibility: { viewOf: () => undefined },
    workers: { resolveForwarded: () => Promise.reject(new Error('no name is forwarded')) },
  })
  const may = ({ namespace }: { namespace: string }): boolean => readable.includes(namespace)
  const grant = { address: CLIENT, isAdmin: false, may } as unknown as Grant<ReadOwnAccount>
  return explain({ name: 'a.g.web.nacos', type: 'A', client: CLIENT, isTcp: false }, grant)
}

test('the explanation follows CNAMEs through services that the caller may read', async () => {
  const { answers, service, hint } = await explainAs('web', 'prod')
  expect(answers.map(({ data }) => data)).toEqual(['b.g.prod.nacos.', 'c.g.web.nacos.', '10.0.0.1'])
  expect([service?.name, hint]).toEqual(['g@@a', undefined])
})

test('the explanation stops at a service that the caller may not read', async () => {
  const { answers, hint } = await explainAs('web')
  expect(answers.map(({ data }) => data)).toEqual(['b.g.prod.nacos.'])
  expect(hint).toBe('you do not have permission to read the service behind b.g.prod.nacos.')
  // The HTTP endpoint redacts the records of `service`, so that must not be a later, readable one.
  expect(await explainAs('prod')).toMatchObject({ service: { name: 'g@@a' }, answers: [{}] })
})
