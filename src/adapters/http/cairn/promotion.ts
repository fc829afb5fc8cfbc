import { detailsOf, promotedDetails } from '../../../core/config/details.ts'
import { findGrayBase } from '../../../core/config/gray-base.ts'
import type { Promotion } from '../../../core/config/mutations.ts'
import { revisionOf } from '../../../core/config/revision.ts'
import { FORMAL } from '../../../core/config/state.ts'
import { booleanParam, optionalParam, requiredParam } from '../../../core/nacos/params.ts'
import {
  parseAuthor,
  parseConfigRef,
  parseConfigType,
  parseGrayChannel,
  parsePromotion,
  V3_CONFIG_PARAMS,
} from '../../../core/nacos/parse-config.ts'
import type { ConfigStore } from '../../../engine/config/store.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { readsConfig, writesConfig } from '../auth-actions.ts'
import { parseConfigPrecondition } from '../config-precondition.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint, type RouteReply } from '../endpoint.ts'
import { contentToJson, missingRelease } from './configs.ts'
import { jsonReply } from './json-replies.ts'

/** Returns the endpoints that make a beta or tagged release the formal release. */
export function promotionEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [previewEndpoint(deps), promoteEndpoint(deps), mergeEndpoint(deps)]
}

function previewEndpoint({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /config/promotion',
    parse: ({ params }) => ({
      config: parseConfigRef(params, V3_CONFIG_PARAMS),
      channel: parseGrayChannel(params),
    }),
    access: readsConfig,
    async handle({ channel }, grant) {
      const [gray, formal] = await Promise.all([
        configs.readChannel(grant, channel),
        configs.readChannel(grant, FORMAL),
      ])
      if (gray === undefined) throw missingRelease(channel)
      const config = { ...gray.config, formal: formal?.release }
      const { isOvertaken, base } = findGrayBase(config, channel, await configs.history(grant))
      const content = base && (await configs.contentOf(grant, base))
      return jsonReply({
        isOvertaken,
        revision: revisionOf(config),
        about: detailsOf(config),
        promotedAbout: promotedDetails(config, gray.release.pendingDetails),
        gray: contentToJson(gray),
        published: formal === undefined ? null : contentToJson(formal),
        base: base && content !== undefined ? contentToJson({ release: base, content }) : null,
      })
    },
  })
}

function promoteEndpoint({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /config/promote',
    parse: (request) => ({
      config: parseConfigRef(request.params, V3_CONFIG_PARAMS),
      promotion: {
        ...parsePromotion(request.params, request.header('casmd5')),
        isForced: booleanParam(request.params, 'force', false),
        allowsPlainText: booleanParam(request.params, 'force', false),
      },
      author: parseAuthor(request.params),
      check: parseConfigPrecondition(request.params, FORMAL),
    }),
    access: writesConfig,
    handle: async ({ promotion, author, check }, grant) =>
      toReply(await configs.promote(grant, promotion, author, check), promotion),
  })
}

function mergeEndpoint({ configs, limits }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /config/merge',
    bytesMax: limits.bodyBytesMax,
    parse(request) {
      const { params } = request
      const config = parseConfigRef(params, V3_CONFIG_PARAMS)
      const content = requiredParam(params, 'content')
      const type = optionalParam(params, 'type')
      const merged = { content, type: type && parseConfigType(type) }
      const promotion = parsePromotion(params, request.header('casmd5'))
      return {
        config,
        promotion: {
          ...promotion,
          merged,
          isForced: true,
          allowsPlainText: booleanParam(params, 'force', false),
        },
        author: parseAuthor(params),
        check: parseConfigPrecondition(params, FORMAL),
      }
    },
    access: writesConfig,
    async handle({ promotion, author, check }, grant) {
      if (promotion.expectedMd5 === undefined) throw invalid('the header casMd5 is required')
      if (promotion.merged.content.trim() === '') throw invalid('a config cannot be empty')
      return toReply(await configs.promote(grant, promotion, author, check), promotion)
    },
  })
}

function toReply(
  outcome: Awaited<ReturnType<ConfigStore['promote']>>,
  { channel }: Promotion,
): RouteReply<'POST /config/promote'> {
  if (outcome === 'not_found') throw missingRelease(channel)
  if (outcome === 'stale') {
    const message = 'the config has changed; nothing was promoted'
    throw new CairnError('conflict', message, { reason: 'stale_promotion' })
  }
  if (outcome === 'overtaken') {
    const problem = 'the formal release has changed since the gray release began'
    const remedy = 'merge the two in the console, or overwrite the change with force=true'
    throw new CairnError('conflict', `${problem}: ${remedy}`, { reason: 'gray_overtaken' })
  }
  return jsonReply({ md5: outcome.md5 })
}
