import { expect, test } from 'vitest'
import type { Explanation, ExplainQuery } from '../../../../src/core/dns/explain/explainer.ts'
import { explainUserInput } from '../../../../src/core/dns/explain/explain-input.ts'

const QUESTION: ExplainQuery = {
  name: 'intra.corp.example',
  type: 'A',
  client: '127.0.0.1',
  isTcp: false,
  isTyped: true,
}

/** Imitates a server that has just started, so every name in its zone is not ready yet. */
function explain({ name, type }: ExplainQuery): Explanation {
  const kind = name.endsWith('.nacos.') ? 'not_ready' : 'elsewhere'
  return {
    name,
    type: type === 'A' ? 1 : 0,
    rcode: 'SERVFAIL',
    isTruncated: false,
    serial: 1,
    answers: [],
    location: { kind, zone: undefined, types: [] },
    service: undefined,
    selection: undefined,
    instances: [],
  }
}

test.each([
  [true, 'intra.corp.example'],
  [false, 'intra.corp.example.nacos.'],
])('just after startup, with forwarding %s, the input resolves to %s', (forwards, name) => {
  expect(explainUserInput(QUESTION, 'nacos.', explain, forwards).name).toBe(name)
})
