import { Readable } from 'node:stream'
import type { UnpackResponse } from '../../../api/configs.ts'
import type { ExportedConfig, ConfigArchiveContents } from '../../../core/config/exported-config.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { md5 } from '../../../kernel/hash.ts'
import { ArchiveLock } from './archive-lock.ts'
import { importCheckEndpoint } from './import-check.ts'
import { exportConfigsEndpoint } from './import-export.ts'
import { CONFIG_V3 } from './api-version.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply } from '../messages/send.ts'

/**
 * Returns the `/cairn/v1` endpoints that export configs as a ZIP archive, list the contents of an
 * uploaded archive, and check an import.
 */
export function archiveEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  // POST, because a form can hold more IDs than a URL.
  return [
    unpackEndpoint(deps),
    importCheckEndpoint(deps),
    exportConfigsEndpoint(deps, 'POST /configs/export', CONFIG_V3),
  ]
}

/**
 * Returns the endpoint that lists the configs in an uploaded archive, so that the user can choose
 * some. Nothing is published.
 */
function unpackEndpoint({ archives, limits, clock }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /configs/unpack',
    bytesMax: limits.bodyBytesMax,
    parse: (request) => ({
      namespace: parseNamespaceId(optionalParam(request.params, 'namespaceId')),
      file: request.parts().get('file'),
    }),
    access: ({ namespace }) => ({ action: 'write_configs', namespace }),
    async handle({ file }) {
      const archive = requireFile(file)
      const lock = ArchiveLock.acquire()
      try {
        const body = Readable.from(jsonChunks(await archives.unpack(archive, 'skip')))
        return { ...rawJsonReply(''), body: lock.holdUntilClosed(body, clock) }
      } catch (error) {
        lock[Symbol.dispose]()
        throw error
      }
    },
  })
}

function requireFile(file: Buffer | undefined): Buffer {
  if (file !== undefined && file.length > 0) return file
  const message = 'the request has no file: upload the archive as a multipart form'
  throw new CairnError('invalid_argument', message)
}

/**
 * Yields the JSON of an unpacked archive one config at a time, because the whole can reach 64 MiB.
 */
function* jsonChunks({ configs, others }: ConfigArchiveContents): Generator<string> {
  yield '{"configs":['
  for (const [i, config] of configs.entries())
    yield `${i > 0 ? ',' : ''}${JSON.stringify(toJson(config))}`
  yield `],"others":${JSON.stringify(others)}}`
}

function toJson({
  group,
  dataId,
  content,
  type,
  app = '',
  description = '',
  labels = [],
}: ExportedConfig): UnpackResponse['configs'][number] {
  return {
    group,
    name: dataId,
    type,
    md5: md5(content),
    bytes: Buffer.byteLength(content),
    content,
    about: { app, labels, description, use: '', effect: '', schema: '' },
  }
}
