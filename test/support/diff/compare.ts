import { SeededRng } from '../../../src/kernel/rng.ts'
import { Responder } from '../../../src/core/dns/answer/responder.ts'
import { makeNameAliases } from '../../../src/core/dns/answer/name-variants.ts'
import { compileZoneImage } from '../../../src/core/dns/compile/zone-image.ts'
import { ZoneTable } from '../../../src/core/dns/compile/zone-table.ts'
import { parseName } from '../../../src/core/dns/name.ts'
import { createTable } from '../../../src/core/dns/table/memory.ts'
import type { ZoneRecord } from '../../../src/core/dns/zone-file/diagnostics.ts'
import { drain, RESPONDER, tableSettings } from '../../core/dns/answer/fixture.ts'
import { ALLOWED, type AllowedDifference, type AnswerDifference } from './allowed.ts'
import { readNormalizedAnswer, type NormalizedAnswer } from './answer.ts'
import { LoopbackDnsClient } from './client.ts'
import { packetOf, formatDiffQuery, type DiffQuery } from './queries.ts'
import type { ReferenceServer } from './servers.ts'

/** Maximum number of differences that are reported in full. */
const SHOWN_MAX = 40

/** Cairn's DNS responder, called in process without a socket. */
export class InProcessCairn {
  readonly #table: ZoneTable
  readonly #responder: Responder
  readonly #output = new Uint8Array(70_000)

  constructor() {
    const memory = createTable(1 << 28, 7, 11)
    this.#table = new ZoneTable(memory, tableSettings())
    const settings = { ...RESPONDER, nameAliases: makeNameAliases(new Map(), new Map()) }
    this.#responder = new Responder(memory, settings, new SeededRng(1), this.#output)
    this.#responder.client.setV4(0x7f00_0001)
  }

  load(apex: string, records: readonly ZoneRecord[]): void {
    drain(this.#table.installStatic(compileZoneImage(parseName(apex), records)))
  }

  query(packet: Uint8Array, isTcp: boolean): Uint8Array {
    const view = new DataView(packet.buffer, packet.byteOffset, packet.byteLength)
    this.#responder.client.isTcp = isTcp
    return this.#output.slice(0, this.#responder.respond(view, 0, packet.length, 0))
  }
}

/** The results of comparing Cairn with the reference servers. */
export class ComparisonResults {
  queryCount = 0
  readonly allowed: Map<AllowedDifference, number> = new Map()
  readonly wrong: string[] = []
  wrongCount = 0

  record(difference: AnswerDifference): void {
    const fitting = ALLOWED.find(({ fits }) => fits(difference))
    if (fitting !== undefined) {
      this.allowed.set(fitting, (this.allowed.get(fitting) ?? 0) + 1)
      return
    }
    this.wrongCount++
    if (this.wrong.length < SHOWN_MAX) this.wrong.push(formatDifference(difference))
  }
}

/** Sends every query to Cairn and to a reference server, and records the differences. */
export async function compare(
  cairn: InProcessCairn,
  server: ReferenceServer,
  questions: readonly DiffQuery[],
  findings: ComparisonResults,
): Promise<void> {
  using client = new LoopbackDnsClient(server.port)
  await Promise.all(
    questions.map(async (question) => {
      const packet = packetOf(question)
      findings.queryCount++
      let theirs = readNormalizedAnswer(await client.query(packet))
      let ours = readNormalizedAnswer(cairn.query(packet, false))
      const isFitEqual = theirs.tc === ours.tc
      // Retry truncated answers over TCP.
      if (theirs.tc || ours.tc) {
        theirs = readNormalizedAnswer(await client.queryTcp(packet))
        ours = readNormalizedAnswer(cairn.query(packet, true))
      }
      if (isSame(ours, theirs) && isFitEqual) return
      findings.record({ question, server: server.name, ours, theirs, isFitEqual })
    }),
  )
}

function isSame(a: NormalizedAnswer, b: NormalizedAnswer): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

/** Formats only the parts of two answers that differ. */
function formatDifference({ question, server, ours, theirs }: AnswerDifference): string {
  const lines = (['answer', 'authority'] as const).flatMap((section) =>
    linesOnlyIn(ours[section], theirs[section], `cairn ${section}`).concat(
      linesOnlyIn(theirs[section], ours[section], `${server} ${section}`),
    ),
  )
  const heads = `  cairn ${formatHeader(ours)}\n  ${server} ${formatHeader(theirs)}`
  return [formatDiffQuery(question), heads, ...lines].join('\n')
}

function linesOnlyIn(lines: readonly string[], others: readonly string[], who: string): string[] {
  return lines
    .filter((line) => !others.includes(line))
    .map((line) => `  ${who} ${line.slice(0, 120)}`)
}

function formatHeader({ rcode, aa, tc, ra, answer, authority }: NormalizedAnswer): string {
  const flags = `${aa ? ' aa' : ''}${tc ? ' tc' : ''}${ra ? ' ra' : ''}`
  return `rcode ${rcode}${flags}, ${answer.length} answers, ${authority.length} authorities`
}
