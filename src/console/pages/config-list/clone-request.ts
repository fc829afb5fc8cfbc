import type { ConfigRow } from '../../../api/configs.ts'
import { configRowKey } from './sort-and-filter.ts'

export type ConfigName = Pick<ConfigRow, 'group' | 'name'>

export interface CloneRequest {
  /** The ID of the source namespace. */
  readonly from: string
  /** The name of each clone, by the key (`group/name`) of its source config. */
  readonly names: ReadonlyMap<string, ConfigName>
}

/**
 * The key of the user's last clone request in the tab's session storage, which outlasts a reload.
 * A request can name thousands of configs, so the URL of its preview has only its ID.
 */
const STORAGE_KEY = 'cairn.clone'

interface StoredRequest {
  readonly id: string
  readonly from: string
  readonly names: readonly (readonly [string, ConfigName])[]
}

/** The last request of this page, for a browser whose storage is unavailable or full. */
let latest: StoredRequest | undefined

/** Keeps a request for the comparison page, which previews and copies it. Returns its ID. */
export function saveCloneRequest({ from, names }: CloneRequest): string {
  latest = { id: Date.now().toString(36), from, names: [...names] }
  try {
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify(latest))
  } catch {
    // After a reload, the page then says that the selection is gone.
  }
  return latest.id
}

/** Returns undefined if the request is from another tab, or a later request has replaced it. */
export function findCloneRequest(id: string): CloneRequest | undefined {
  try {
    latest ??= JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null') ?? undefined
  } catch {
    return undefined
  }
  return latest?.id === id ? { from: latest.from, names: new Map(latest.names) } : undefined
}

/** Returns true if a clone gets another data ID or group than its source. */
export function hasRenames(names: CloneRequest['names']): boolean {
  return [...names].some(([key, name]) => key !== configRowKey(name))
}
