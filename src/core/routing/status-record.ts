import { asObject, asObjects, asString, asStrings, parseJson } from '../../kernel/json.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import { readServiceKey, serviceRecordKey } from '../registry/storage-format.ts'
import type { ServiceRef } from '../registry/state.ts'
import { siteMemoryOf } from './site-status.ts'
import { NAME_STATUSES, readStatusReason, type NameStatus } from './status-reasons.ts'
import { readVacancy, type Vacancy } from './vacancy.ts'

/** Key prefixes in a member's local store. */
const STATUSES = 'status/names/'
const VACANCIES = 'status/vacancy/'

export interface DatedStatus extends NameStatus {
  /** Wall-clock time at which the name got its status. Undefined if the name has no problem. */
  readonly since?: number | undefined
}

export function statusesKey(ref: ServiceRef): string {
  return STATUSES + serviceRecordKey(ref)
}

export function vacancyKey(ref: ServiceRef): string {
  return VACANCIES + serviceRecordKey(ref)
}

/** Decodes a stored entry. Returns undefined for another kind of key or a corrupt entry. */
export function readStatusesEntry(
  key: string,
  text: string,
): readonly [ServiceRef, readonly DatedStatus[]] | undefined {
  const ref = readRef(key, STATUSES)
  if (ref === undefined) return undefined
  const names = asObjects(parseJson(text)).flatMap((json): readonly DatedStatus[] => {
    const status = NAME_STATUSES.find((code) => code === json['status'])
    const { extraName, reasons, since } = json
    if (status === undefined || typeof since !== 'number') return []
    const known = asStrings(reasons).flatMap((reason) => readStatusReason(reason) ?? [])
    const name = { extraName: asString(extraName) || undefined, status, reasons: known, since }
    const sitesLeftToStandbys = asStrings(json['sitesLeftToStandbys'])
    const expiredSites = asStrings(json['expiredSites'])
    return [{ ...name, ...siteMemoryOf(sitesLeftToStandbys, expiredSites) }]
  })
  return [ref, names]
}

/** Decodes a stored entry. Returns undefined for another kind of key or a corrupt entry. */
export function readVacancyEntry(
  key: string,
  text: string,
): readonly [ServiceRef, Vacancy] | undefined {
  const ref = readRef(key, VACANCIES)
  const vacancy = ref && readVacancy(parseJson(text))
  return ref && vacancy && [ref, vacancy]
}

/** Encodes vacancies as a message to other members. */
export function encodeVacancies(items: readonly (readonly [ServiceRef, Vacancy])[]): string {
  return JSON.stringify(items.map(([ref, vacancy]) => ({ key: vacancyKey(ref), vacancy })))
}

export function decodeVacancies(text: string): readonly (readonly [ServiceRef, Vacancy])[] {
  return asObjects(parseJson(text)).flatMap((item) => {
    const { key, vacancy: json } = asObject(item)
    const ref = readRef(asString(key), VACANCIES)
    const vacancy = readVacancy(json)
    return ref === undefined || vacancy === undefined ? [] : [[ref, vacancy] as const]
  })
}

function readRef(key: string, prefix: string): ServiceRef | undefined {
  if (!key.startsWith(prefix)) return undefined
  return tryParse(() => readServiceKey(key.slice(prefix.length)))
}
