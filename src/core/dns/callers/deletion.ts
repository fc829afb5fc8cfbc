/** The record of a deleted name. It is stored on each member, and sent to the other members. */
import { asObject, asString, parseJson } from '../../../kernel/json.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import type { ServiceRef } from '../../registry/state.ts'
import { readServiceKey, serviceRecordKey } from '../../registry/storage-format.ts'

/** Key prefixes in a member's local store. */
const SERVICES = 'status/deleted/service/'
const RECORDS = 'status/deleted/record/'

export interface Deletion {
  /** A service, an extra name in the form of a service, or a record's name with a final dot. */
  readonly name: ServiceRef | string
  /** Wall-clock time. */
  readonly at: number
  /** The account or address that deleted the name, if this member knows it. */
  readonly by: string | undefined
}

export function deletionKey(name: Deletion['name']): string {
  return typeof name === 'string' ? RECORDS + name : SERVICES + serviceRecordKey(name)
}

export function encodeDeletion({ name, at, by }: Deletion): string {
  return JSON.stringify({ key: deletionKey(name), at, by })
}

export function isDeletionKey(key: string): boolean {
  return key.startsWith(SERVICES) || key.startsWith(RECORDS)
}

/** Returns undefined for a corrupt record. */
export function decodeDeletion(text: string): Deletion | undefined {
  const json = asObject(parseJson(text))
  const key = asString(json['key'])
  const { at } = json
  if (!isDeletionKey(key) || typeof at !== 'number') return undefined
  const name = key.startsWith(RECORDS)
    ? key.slice(RECORDS.length)
    : tryParse(() => readServiceKey(key.slice(SERVICES.length)))
  return name === undefined ? undefined : { name, at, by: asString(json['by']) || undefined }
}
