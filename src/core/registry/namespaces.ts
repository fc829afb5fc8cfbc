import { CairnError } from '../../kernel/errors.ts'
import { PUBLIC_NAMESPACE, type NamespaceId } from './ids.ts'
import { parseRecordJson } from '../../kernel/json.ts'

export const NAMESPACE_PREFIX = 'namespace/'

/**
 * A namespace's display name, description and config rules. A namespace can be used without having
 * this record.
 */
export interface NamespaceInfo {
  readonly id: NamespaceId
  readonly name: string
  readonly description: string
  readonly rules: ConfigRules
  /** A label that stands for the ID in DNS names. */
  readonly dnsAlias?: string | undefined
  /** Identifies the name and description that an import or a bridge has last written. */
  readonly importDigest?: string | undefined
}

/** Limits and validation for a namespace's configs. */
export interface ConfigRules {
  /** Maximum number of configs. If undefined, the server setting applies. */
  readonly configsMax: number | undefined
  /** Maximum content size of one config. It cannot exceed the server setting. */
  readonly contentBytesMax: number | undefined
  /**
   * If true, content that is invalid for its type is rejected. Otherwise it is only counted and
   * logged.
   */
  readonly isStrict: boolean
}

export const NO_RULES: ConfigRules = {
  configsMax: undefined,
  contentBytesMax: undefined,
  isStrict: false,
}

export type NamespaceUpdate = Omit<NamespaceInfo, 'rules' | 'dnsAlias'>

/** A namespace to create. If `id` is undefined, a random one is assigned. */
export type NewNamespace = Omit<NamespaceUpdate, 'id'> & { readonly id: NamespaceId | undefined }

/** The public namespace, which always exists and cannot be edited or deleted. */
export const PUBLIC_INFO: NamespaceInfo = {
  id: PUBLIC_NAMESPACE,
  name: 'public',
  description: 'Default Namespace',
  rules: NO_RULES,
}

/** Encodes a namespace for storage, preserving fields written by a newer version. */
export function encodeNamespace({ rules, ...info }: NamespaceInfo): string {
  return JSON.stringify({ ...info, id: undefined, ...rules })
}

export function readNamespace(id: NamespaceId, value: string): NamespaceInfo {
  const { name, description, configsMax, contentBytesMax, isStrict, dnsAlias, ...more } =
    parseRecordJson(value)
  const rules = {
    configsMax: readLimit(configsMax),
    contentBytesMax: readLimit(contentBytesMax),
    isStrict: isStrict === true,
  }
  if (typeof name !== 'string') throw new CairnError('invalid_argument', 'the name is missing')
  const alias = typeof dnsAlias === 'string' && { dnsAlias }
  return { ...more, ...alias, id, name, description: String(description), rules }
}

function readLimit(value: unknown): number | undefined {
  return typeof value === 'number' ? value : undefined
}
