/**
 * Parses the writes that `cairn import nacos` plans, so that the server can name the invalid ones
 * before the first is made. Each entry goes through the parser of the route that will write it.
 */
import { invalid } from '../../kernel/errors.ts'
import { asObject, isObject, parseJson } from '../../kernel/json.ts'
import { ARCHIVE_CONFIGS_MAX, type ExportedConfig } from '../config/exported-config.ts'
import { withMultipartFields } from './params.ts'
import { parseClusterUpdate } from './parse-cluster.ts'
import { parseConfigRef, parsePublication } from './parse-config.ts'
import { parseInstance } from './parse-instance.ts'
import type { MetadataLimits } from './parse-metadata.ts'
import { parseNewNamespace } from './parse-namespace.ts'
import { parseNewService, parseServiceRef } from './parse-service.ts'

export const IMPORT_ENTRIES_MAX: number = ARCHIVE_CONFIGS_MAX

const KINDS = ['namespaces', 'configs', 'services', 'clusters', 'instances'] as const

export interface ImportEntry {
  readonly kind: (typeof KINDS)[number]
  /** The parameters of the request to Nacos' v1 API that writes the entry. */
  readonly form: Readonly<Record<string, string>>
}

/** Throws unless the text is a JSON array of entries. What their forms say is not examined. */
export function parseImportEntries(text: string): readonly ImportEntry[] {
  const list = parseJson(text)
  if (!Array.isArray(list) || !list.every(isImportEntry))
    throw invalid('the file must be a JSON array of objects with a kind and a form')
  if (list.length > IMPORT_ENTRIES_MAX)
    throw invalid(`send at most ${IMPORT_ENTRIES_MAX} entries in one request`)
  return list
}

function isImportEntry(item: unknown): item is ImportEntry {
  const { kind, form } = asObject<Record<keyof ImportEntry, unknown>>(item)
  const isForm = isObject(form) && Object.values(form).every((value) => typeof value === 'string')
  return isForm && KINDS.some((known) => known === kind)
}

/**
 * Throws the error with which the entry's route would refuse its parameters. Returns the entry if
 * it is a config, because a config must also pass the rules of its namespace.
 */
export function parseImportEntry(
  { kind, form }: ImportEntry,
  limits: MetadataLimits,
): ExportedConfig | undefined {
  const params = withMultipartFields(new Map(), Object.entries(form))
  switch (kind) {
    case 'configs': {
      const { group, dataId } = parseConfigRef(params)
      const publication = parsePublication(params, { betaIps: '', casMd5: '' })
      const { content, type, app, labels, encryptedDataKey = '', details } = publication
      const { description } = details
      return { group, dataId, content, type, app, description, labels, encryptedDataKey }
    }
    case 'namespaces':
      parseNewNamespace(params)
      break
    case 'services':
      parseServiceRef(params)
      parseNewService(params, limits)
      break
    case 'clusters':
      parseClusterUpdate(params, limits)
      break
    case 'instances':
      parseInstance(params, limits, 'persistent')
      break
  }
  return undefined
}
