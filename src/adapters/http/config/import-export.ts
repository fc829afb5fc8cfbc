import type { Readable } from 'node:stream'
import type { ConfigImportResult } from '../../../core/config/exported-config.ts'
import { optionalParam, parseFlag, type RequestParams } from '../../../core/nacos/params.ts'
import { parseAuthor, parseTenant } from '../../../core/nacos/parse-config.ts'
import {
  importResultJson,
  parseCloneSpecs,
  parseOnExisting,
} from '../../../core/nacos/parse-clone.ts'
import { parseConfigIds, parseConfigSearch } from '../../../core/nacos/parse-search.ts'
import type { NamespaceId } from '../../../core/registry/ids.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpReply } from '../messages/send.ts'
import { seesConfigs } from '../auth-actions.ts'
import { ArchiveLock } from './archive-lock.ts'
import type { ConfigApiVersion } from './api-version.ts'

type TransferDeps = Pick<HttpDeps, 'configs' | 'copies' | 'archives' | 'limits' | 'clock'>

const ARCHIVE_TYPE = 'application/octet-stream'

/** Returns the endpoint that clones configs, selected by ID, into a namespace. */
export function cloneConfigsEndpoint(
  { copies }: TransferDeps,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `POST ${path}`,
    parse: (request) => ({
      namespace: parseTenant(optionalParam(request.params, api.dialect.namespace)),
      list: parseCloneSpecs(request.text()),
      onExisting: parseOnExisting(optionalParam(request.params, 'policy')),
      author: parseAuthor(request.params),
    }),
    access: ({ namespace }) => ({ action: 'copy_configs', namespace }),
    async handle({ list, onExisting, author }, grant) {
      if (list.length === 0) return api.copyFailure(100006)
      const copied = await copies.clone(grant, list, onExisting, author)
      // Like Nacos, fail if none of the ids exists.
      if (copied !== 'no_namespace' && isEmpty(copied)) {
        return api.copyFailure(100005, 'none of the selected configs exists')
      }
      return copiedReply(api, 'Clone Completed Successfully', copied, [])
    },
  })
}

/** Returns the endpoint that imports a config archive uploaded as a multipart form. */
export function importConfigsEndpoint(
  { copies, archives, limits }: TransferDeps,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `POST ${path}`,
    bytesMax: limits.bodyBytesMax,
    parse(request) {
      const { params } = request
      const parts = request.parts()
      const policy = parts.get('policy')?.toString() ?? optionalParam(params, 'policy')
      return {
        namespace: parseTargetNamespace(params, api),
        onExisting: parseOnExisting(policy),
        checks: {
          keepsValid: parts.get('keepValid')?.toString() === 'true',
          skipsInvalid: parts.get('skipInvalid')?.toString() === 'true',
        },
        file: parts.get('file'),
        author: parseAuthor(params),
      }
    },
    access: ({ namespace }) => ({ action: 'write_configs', namespace }),
    async handle({ file, onExisting, author, checks }, grant) {
      if (file === undefined || file.length === 0) return api.copyFailure(100005)
      using _lock = ArchiveLock.acquire()
      const { configs, others } = await archives.unpack(file)
      const copied = await copies.importConfigs(grant, configs, onExisting, author, checks)
      return copiedReply(api, 'import success', copied, others)
    },
  })
}

function parseTargetNamespace(
  params: RequestParams,
  { dialect: request }: ConfigApiVersion,
): ReturnType<typeof parseTenant> {
  return parseTenant(optionalParam(params, 'namespace') || optionalParam(params, request.namespace))
}

/**
 * Returns the endpoint that exports configs as an archive, selected by ID or by search criteria.
 */
export function exportConfigsEndpoint(
  { copies, archives, clock }: TransferDeps,
  route: AnyEndpoint['route'],
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route,
    file: ARCHIVE_TYPE,
    parse({ params }) {
      const { namespace, criteria } = parseConfigSearch(params, api.dialect)
      const ids =
        optionalParam(params, 'ids') === '' ? {} : { ids: parseConfigIds(params, api.dialect) }
      const old = parseFlag(optionalParam(params, 'export'), false)
      return { namespace, criteria: { ...criteria, ...ids }, old }
    },
    access: seesConfigs,
    async handle({ criteria, old }, grant) {
      const lock = ArchiveLock.acquire()
      try {
        const packed = archives.pack(await copies.exportConfigs(grant, criteria), old)
        return archiveReply(lock.holdUntilClosed(packed, clock))
      } catch (error) {
        lock[Symbol.dispose]()
        throw error
      }
    },
  })
}

/**
 * Returns the endpoint that deletes configs by ID. It responds `true` even if none of them exists.
 */
export function removeConfigsEndpoint(
  { configs }: TransferDeps,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `DELETE ${path}`,
    parse: (request) => ({
      ids: parseConfigIds(request.params, api.dialect),
      within: parseScope(request.params),
      author: parseAuthor(request.params),
    }),
    access: ({ within }) => ({ action: 'remove_configs', within }),
    async handle({ ids, author }, grant) {
      await configs.removeAll(grant, ids, author)
      return api.report(null, 'true')
    },
  })
}

/** Returns the namespace of a deletion. An empty `namespaceId` means all, as in older releases. */
function parseScope(params: RequestParams): NamespaceId | undefined {
  const namespace = optionalParam(params, 'namespaceId')
  return namespace === '' ? undefined : parseTenant(namespace)
}

function isEmpty({ published, failed, skipped }: ConfigImportResult): boolean {
  return published + failed.length + skipped.length === 0
}

function copiedReply(
  api: ConfigApiVersion,
  message: string,
  copied: ConfigImportResult | 'no_namespace',
  others: readonly string[],
): HttpReply {
  if (copied === 'no_namespace') return api.copyFailure(100001)
  return api.report(message, importResultJson(copied, others))
}

function archiveReply(body: Readable): HttpReply {
  const time = new Date().toISOString().replaceAll(/\D/g, '').slice(0, 14)
  const name = `nacos_config_export_${time}.zip`
  const headers = { 'content-disposition': `attachment;filename=${name}` }
  return { status: 200, type: ARCHIVE_TYPE, body, headers }
}
