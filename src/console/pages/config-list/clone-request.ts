import { signal } from '@preact/signals'
import type { ConfigRow } from '../../../api/configs.ts'
import { configRowKey } from './sort-and-filter.ts'

export type ConfigName = Pick<ConfigRow, 'group' | 'name'>

export interface CloneRequest {
  /** The ID of the source namespace. */
  readonly from: string
  /** The name of each clone, by the key (`group/name`) of its source config. */
  readonly names: ReadonlyMap<string, ConfigName>
}

/** The configs that the user last chose to clone. The comparison page previews and copies them. */
export const cloneRequest = signal<CloneRequest | undefined>(undefined)

/** Returns true if a clone gets another data ID or group than its source. */
export function hasRenames(names: CloneRequest['names']): boolean {
  return [...names].some(([key, name]) => key !== configRowKey(name))
}
