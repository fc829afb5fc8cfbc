import { setImmediate as nextTurn } from 'node:timers/promises'
import type { ImportCheckResponse } from '../../../api/configs.ts'
import type { ExportedConfig } from '../../../core/config/exported-config.ts'
import { parseImportEntries, parseImportEntry } from '../../../core/nacos/import-entries.ts'
import { booleanParam, optionalParam } from '../../../core/nacos/params.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { rawJsonReply } from '../messages/send.ts'
import { ArchiveLock } from './archive-lock.ts'

/** Other requests get a turn after this many entries. */
const ENTRIES_PER_TURN = 200

/** Returns the endpoint that names the entries of an import that cannot be written. */
export function importCheckEndpoint({ copies, limits }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /import/check',
    bytesMax: limits.bodyBytesMax,
    parse: (request) => ({
      namespace: parseNamespaceId(optionalParam(request.params, 'namespaceId')),
      keepsValid: !booleanParam(request.params, 'force', false),
      file: request.parts().get('file'),
    }),
    access: ({ namespace }) => ({ action: 'write_configs', namespace }),
    async handle({ file, keepsValid }, grant) {
      using _lock = ArchiveLock.acquire()
      const invalid: ImportCheckResponse['invalid'][number][] = []
      const configs: (ExportedConfig & { readonly index: number })[] = []
      for (const [index, entry] of parseImportEntries(file?.toString() ?? '').entries()) {
        if (index % ENTRIES_PER_TURN === 0) await nextTurn()
        try {
          const config = parseImportEntry(entry, limits.metadata)
          if (config !== undefined) configs.push({ ...config, index })
        } catch (error) {
          if (!(error instanceof CairnError)) throw error
          invalid.push({ index, reason: error.message })
        }
      }
      const indexes = new Map(configs.map((each) => [`${each.group}/${each.dataId}`, each.index]))
      for (const { group, dataId, reason } of await copies.findInvalid(
        grant,
        configs,
        keepsValid,
      )) {
        const index = indexes.get(`${group}/${dataId}`)
        if (index !== undefined) invalid.push({ index, reason })
      }
      invalid.sort((a, b) => a.index - b.index)
      const body = JSON.stringify({ invalid } satisfies ImportCheckResponse)
      return { ...rawJsonReply(body), body }
    },
  })
}
