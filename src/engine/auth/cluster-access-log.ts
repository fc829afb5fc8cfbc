import { parseAccountName } from '../../core/auth/ids.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { requireNumber, objectsIn } from '../../kernel/json.ts'
import { millis } from '../../kernel/brand.ts'
import {
  accessRecordKey,
  type DatedAccessRecord,
  type AccessLogPeers,
  type AccessLog,
} from './access-log.ts'
import type { Grant } from './authorizer.ts'
import type { AdminAction } from './actions.ts'

type Topic = 'anonymous-uses' | 'refused-uses' | 'plain-uses'

export interface ClusterAccessRecords {
  readonly uses: readonly DatedAccessRecord[]
  /** Members that did not reply to the query. */
  readonly silent: readonly MemberName[]
}

/** Merges the access logs of all members, because clients move between members. */
export class ClusterAccessLog {
  readonly #topic: Topic
  readonly #localLog: AccessLog
  readonly #peers: AccessLogPeers | undefined

  /** `peers` is undefined on a standalone server. */
  constructor(topic: Topic, localLog: AccessLog, peers: AccessLogPeers | undefined) {
    this.#topic = topic
    this.#localLog = localLog
    this.#peers = peers
    peers?.handle(topic, () => JSON.stringify(localLog.list()))
  }

  /** Returns the access records of all members, deduplicated and newest first. */
  async list(_grant: Grant<AdminAction>): Promise<ClusterAccessRecords> {
    const { answers = [], silent = [] } = (await this.#peers?.query(this.#topic, '')) ?? {}
    const latest = new Map<string, DatedAccessRecord>()
    for (const record of [...this.#localLog.list(), ...answers.flatMap(parseRecords)]) {
      const existing = latest.get(accessRecordKey(record))
      if (existing === undefined || existing.at < record.at)
        latest.set(accessRecordKey(record), record)
    }
    return { uses: [...latest.values()].toSorted((a, b) => b.at - a.at), silent }
  }
}

function parseRecords(text: string): readonly DatedAccessRecord[] {
  return objectsIn(JSON.parse(text)).map(parseRecord)
}

function parseRecord(json: Readonly<Record<string, unknown>>): DatedAccessRecord {
  const { address, program, account, namespace, does, why, resource, protocol, at } = json
  return {
    address: String(address),
    program: String(program),
    account: parseAccountName(String(account)),
    namespace: typeof namespace === 'string' ? namespace : undefined,
    does: does === 'reads' ? does : 'writes',
    ...(typeof why === 'string' && { why }),
    ...(typeof resource === 'string' && { resource }),
    ...((protocol === 'http' || protocol === 'grpc') && { protocol }),
    at: millis(requireNumber(at)),
  }
}
