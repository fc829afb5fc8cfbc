/**
 * Looks up an instance's host name for its health check. The check must reach the machine that
 * callers reach, so the lookup runs the code of the DNS workers on their table.
 */
import { parseIPv4 } from '../../../kernel/ip.ts'
import type { Rng } from '../../../kernel/rng.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import { buildQueryPacket } from './build-query.ts'
import { readAnswerRecords, type FormattedRecord } from './read-answer.ts'
import { parseName } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'
import type { TableMemory } from '../table/memory.ts'
import { LOOKUP_RESULT } from '../answer/lookup.ts'
import { Responder, type ResponderSettings } from '../answer/responder.ts'

/** The record types of a host's addresses, in the order in which a check tries them. */
export const ADDRESS_TYPES: readonly number[] = [TYPE.A, TYPE.AAAA]

/** Health checks ask as a program on the server itself. */
export const CHECK_CLIENT = '127.0.0.1'

const OUTPUT_BYTES = 65_535

/**
 * - `addresses`: Cairn's own records or services give these, perhaps through aliases.
 * - `no_address`: the name is Cairn's, and its callers get no address.
 * - `not_ready`: the name is Cairn's, but its answer is SERVFAIL, as during a start.
 * - `foreign`: other servers have `name`, which is the host itself or the end of its aliases.
 */
export type HostAnswer =
  | { readonly kind: 'addresses'; readonly addresses: readonly string[] }
  | { readonly kind: 'no_address' | 'not_ready' }
  | { readonly kind: 'foreign'; readonly name: string }

/** Runs in the thread that writes the table. Its lookups do not count as a use of any name. */
export class HostAnswers {
  readonly #output = new Uint8Array(OUTPUT_BYTES)
  readonly #responder: Responder

  constructor(memory: TableMemory, settings: ResponderSettings, rng: Rng) {
    this.#responder = new Responder(memory, settings, rng, this.#output)
    const { client } = this.#responder
    client.setV4(parseIPv4(CHECK_CLIENT) ?? 0)
    client.isTcp = true
    // The server need not be in the networks of a view whose clients call the instance.
    client.sight = 'everything'
  }

  find(host: string): HostAnswer {
    const name = tryParse(() => parseName(host))
    if (name === undefined) return { kind: 'foreign', name: host }
    const answers = ADDRESS_TYPES.map((type) => this.#ask(host, name, type))
    const addresses = answers.flatMap((it) => (it.kind === 'addresses' ? it.addresses : []))
    if (addresses.length > 0) return { kind: 'addresses', addresses }
    return answers.find(({ kind }) => kind !== 'no_address') ?? { kind: 'no_address' }
  }

  #ask(host: string, name: Uint8Array, type: number): HostAnswer {
    const responder = this.#responder
    const packet = buildQueryPacket(name, type)
    const length = responder.respond(packet, 0, packet.byteLength, 0)
    const records = readAnswerRecords(this.#output.slice(0, length))
    const addresses = listAddresses(records)
    if (addresses.length > 0) return { kind: 'addresses', addresses }
    const { result } = responder.lookup
    if (result === LOOKUP_RESULT.NOT_LOCAL || result === LOOKUP_RESULT.DELEGATED) {
      const alias = records.findLast((record) => record.type === TYPE.CNAME)
      return { kind: 'foreign', name: alias?.data ?? host }
    }
    return { kind: responder.rcode === RCODE.SERVFAIL ? 'not_ready' : 'no_address' }
  }
}

export function listAddresses(records: readonly FormattedRecord[]): readonly string[] {
  return records.filter(({ type }) => ADDRESS_TYPES.includes(type)).map(({ data }) => data)
}
