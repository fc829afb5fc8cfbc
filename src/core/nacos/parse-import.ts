import type { ImportMode } from '../registry/import-mode.ts'
import { booleanParam, type RequestParams } from './params.ts'

/**
 * Parses the parameters with which `cairn import nacos` marks its writes to Nacos' API. Returns
 * undefined for the write of any other client.
 */
export function parseImportMode(params: RequestParams): ImportMode | undefined {
  if (!booleanParam(params, 'cairnImport', false)) return undefined
  return booleanParam(params, 'force', false) ? 'overwrite' : 'keep_edits'
}
