import assert from 'node:assert/strict'
import { md5 } from '../../../../src/kernel/hash.ts'
import { eventually } from '../../../support/eventually.ts'
import type { ClientProcess } from '../client.ts'

/** Covers a client's poll every 10 s, but not its resynchronization, which takes minutes. */
export const DELIVERY_MS = 20_000

/** What applications must have. A missing property is not checked. */
export interface Expectation {
  /** The content of the config `live`, or '' if it is deleted. */
  readonly content?: string
  /** The content of `live` for the clients that have a tag, if it differs. */
  readonly taggedContent?: string
  /** The contents of further configs, by data ID. */
  readonly others?: ReadonlyMap<string, string>
  /** The addresses of the service `shop`. */
  readonly addresses?: readonly string[]
}

/** Compares what each application's own callback last got with what the script has written. */
export class Judge {
  clients: readonly ClientProcess[]
  hasFailed = false

  constructor(clients: readonly ClientProcess[]) {
    this.clients = clients
  }

  /** Waits until all applications have the state, and reports those that do not get it in time. */
  async expect(step: string, state: Expectation, withinMs: number = DELIVERY_MS): Promise<void> {
    let faults: readonly string[] = []
    await eventually(() => {
      faults = this.clients.flatMap((client) => findFaults(client, state))
      assert.ok(faults.length === 0)
    }, withinMs).catch(() => this.fail(step, faults.join('; ')))
  }

  /** Stops judging some clients. */
  ignore(isIgnored: (client: ClientProcess) => boolean): void {
    this.clients = this.clients.filter((client) => !isIgnored(client))
  }

  /** Reports a fault. The script goes on, so that one run finds all faults. */
  fail(step: string, fault: string): void {
    this.hasFailed = true
    console.log(`FAILED: ${step}: ${fault}`)
  }
}

function findFaults(
  { program, latest }: ClientProcess,
  { content, taggedContent, others = new Map(), addresses }: Expectation,
): string[] {
  const expected = new Map<string, string>()
  const isIgnored = content === '' && program.ignoresDeletions === true
  if (content !== undefined && !isIgnored) expected.set('live', md5(content))
  if (taggedContent !== undefined && program.hasLabels === true)
    expected.set('live', md5(taggedContent))
  for (const [dataId, text] of others) expected.set(dataId, md5(text))
  if (addresses !== undefined && program.hasNaming === true)
    expected.set('shop', addresses.toSorted().join())
  return [...expected]
    .filter(([name, value]) => latest.get(name) !== value)
    .map(([name, value]) => `${program.name} has ${name} ${latest.get(name)} instead of ${value}`)
}
