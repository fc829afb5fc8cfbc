import { typeFromExtension } from '../../../core/config/content-type.ts'
import { detailsOf } from '../../../core/config/details.ts'
import { revisionOf } from '../../../core/config/revision.ts'
import { ALL_CONFIGS, findMatchingLine, type ContentLine } from '../../../core/config/search.ts'
import {
  channelName,
  listedReleaseOf,
  type ReleaseChannel,
  type Config,
  type Release,
} from '../../../core/config/state.ts'
import { optionalParam, integerParam, requiredParam } from '../../../core/nacos/params.ts'
import {
  parseChannel,
  parseConfigRef,
  parseDetails,
  parseLabels,
  V3_CONFIG_PARAMS,
} from '../../../core/nacos/parse-config.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import type { ServedConfig } from '../../../engine/config/store.ts'
import { parseIpAddress } from '../../../kernel/address.ts'
import { assert } from '../../../kernel/assert.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { parseGlob, type Glob } from '../../../kernel/glob.ts'
import { apiEndpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type {
  ReleaseInfo,
  ConfigRow,
  ConfigResponse,
  ConfigText,
  ConfigVersion,
} from '../../../api/configs.ts'
import { readsConfig, seesConfigs, listsNamespaces, writesConfig } from '../auth-actions.ts'
import { parseListLimit } from './limit-param.ts'
import {
  EMPTY_JSON_REPLY,
  isoDateOrNull,
  stringifyRows,
  jsonReply,
  isoDate,
  listReply,
} from './json-replies.ts'
import { parsePrecondition } from '../precondition.ts'
import {
  listRestorableVersions,
  type RestorableVersion,
} from '../../../core/config/restorable-versions.ts'
import { exactly } from './exact-fields.ts'

/** Maximum length of an application name, as in Nacos' database schema. */
const APP_LENGTH_MAX = 128

/**
 * Returns the config endpoints that the web console uses. Each response contains the data for one
 * console page.
 */
export function consoleConfigEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const factories = [
    listConfigs,
    getConfig,
    getTagged,
    listVersions,
    getVersion,
    listClients,
    listListened,
    checkContent,
    updateDetails,
  ]
  return factories.map((make) => make(deps))
}

function listConfigs({ configs, clock }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /configs',
    parse: ({ params }) => ({
      namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
      criteria: {
        ...ALL_CONFIGS,
        includesGrayOnly: true,
        dataId: parseFilter(optionalParam(params, 'search')),
        keyword: parseFilter(optionalParam(params, 'keyword').toLowerCase()),
        app: parseGlob(optionalParam(params, 'appName')),
        labels: parseLabels(optionalParam(params, 'configTags')).map(parseGlob),
        group: parseGlob(optionalParam(params, 'groupName')),
        content: containsPattern(optionalParam(params, 'text')),
      },
      text: optionalParam(params, 'text'),
      limit: parseListLimit(params),
    }),
    access: seesConfigs,
    async handle({ criteria, text, limit }, grant) {
      const page = { pageNo: 1, pageSize: Math.max(limit, 1) }
      const lines = new Map<Config, ContentLine | undefined>()
      const { total, items } = await configs.search(grant, criteria, page, (config, content) => {
        lines.set(config, findMatchingLine(content, text))
      })
      const rows = await stringifyRows(clock, items.slice(0, limit), (config) => {
        return configRowToJson(
          config,
          configs.watches.countOf(grant, config.ref),
          lines.get(config),
        )
      })
      return listReply({ count: total }, 'configs', rows)
    },
  })
}

/**
 * Returns a search pattern that matches any string containing `text`, or undefined if `text` is
 * empty.
 */
function containsPattern(text: string): readonly string[] | undefined {
  return text === '' ? undefined : ['', text, '']
}

/** Parses a filter. Text with a `*` must match a whole value; other text matches any part. */
function parseFilter(text: string): Glob | undefined {
  return text.includes('*') ? parseGlob(text) : containsPattern(text)
}

function configRowToJson(
  config: Config,
  clients: number,
  match: ContentLine | undefined,
): ConfigRow {
  const { id, ref, beta, formal, description, app, labels } = config
  const release = listedReleaseOf(config)
  assert(release !== undefined, 'a config has at least one release')
  const grays = [...(beta === undefined ? [] : [beta]), ...config.tagged.values()]
  return exactly({
    // Nacos' batch routes for configs need this ID.
    id: String(id),
    group: ref.group,
    name: ref.dataId,
    ...releaseToJson(release),
    revision: revisionOf(config),
    isGrayOnly: formal === undefined ? true : undefined,
    clients,
    hasTrial: beta !== undefined,
    newestGray: grays.length === 0 ? undefined : Math.max(...grays.map(({ number }) => number)),
    tags: [...config.tagged.keys()].toSorted(),
    isEncrypted: release.encryptedDataKey !== '',
    description: description || undefined,
    app: app || undefined,
    labels: labels.length === 0 ? undefined : labels,
    match,
  })
}

function releaseToJson({ type, md5, bytes, at, number, by, message }: Release): ReleaseInfo {
  // Old releases have no number and no author.
  return {
    type,
    md5,
    bytes,
    number: number || null,
    at: isoDate(at),
    by: by || null,
    message,
  }
}

function getConfig({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /config',
    parse: ({ params }) => ({ config: parseConfigRef(params, V3_CONFIG_PARAMS) }),
    access: readsConfig,
    async handle({ config: ref }, grant) {
      const [formal, beta] = await Promise.all([
        configs.readChannel(grant, { kind: 'formal' }),
        configs.readChannel(grant, { kind: 'beta' }),
      ])
      const addresses = beta?.config.beta?.addresses ?? []
      const config = configs.find(grant)
      const tagged = [...(config?.tagged ?? [])].toSorted(([a], [b]) => (a < b ? -1 : 1))
      return jsonReply({
        group: ref.group,
        name: ref.dataId,
        // The release may have been replaced while its content was read.
        revision: revisionOf(config && { ...config, formal: formal?.release }),
        about: config === undefined ? null : detailsOf(config),
        published: formal === undefined ? null : contentToJson(formal),
        trial: beta === undefined ? null : { ...contentToJson(beta), addresses },
        tagged: tagged.map(taggedToJson),
      })
    },
  })
}

/**
 * Returns the endpoint that updates a config's description, tags and application. The metadata
 * route of the Nacos API cannot change the application.
 */
function updateDetails({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /config/details',
    parse({ params }) {
      const config = parseConfigRef(params, V3_CONFIG_PARAMS)
      const details = parseDetails(params, V3_CONFIG_PARAMS)
      const app = params.get('appName')
      const check = parsePrecondition(params)
      if (app === undefined) return { config, details, check }
      if (app.length > APP_LENGTH_MAX)
        throw invalid(`appName must have at most ${APP_LENGTH_MAX} characters`)
      return { config, details: { ...details, app }, check }
    },
    access: writesConfig,
    handle: ({ config, details, check }, grant) => {
      const pending = configs.updateDetails(grant, details, ({ description, app, labels }) =>
        check({ description, app, labels }),
      )
      return mapMaybePromise(pending, (outcome) => {
        if (outcome === 'described') return EMPTY_JSON_REPLY
        const message = `config ${config.group}/${config.dataId} does not exist`
        throw new CairnError('not_found', message, { reason: 'no_config', values: [config.dataId] })
      })
    },
  })
}

function taggedToJson([tag, release]: readonly [string, Release]): ConfigResponse['tagged'][0] {
  return exactly({ tag, ...releaseToJson(release) })
}

function getTagged({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /config/tagged',
    parse({ params }) {
      const config = parseConfigRef(params, V3_CONFIG_PARAMS)
      const channel = parseChannel(params)
      if (channel.kind !== 'tag') throw invalid('tag is required')
      return { config, channel }
    },
    access: readsConfig,
    async handle({ channel }, grant) {
      const served = await configs.readChannel(grant, channel)
      if (served === undefined) throw missingRelease(channel)
      return jsonReply(contentToJson(served))
    },
  })
}

export function missingRelease(channel: ReleaseChannel): CairnError {
  const release = channel.kind === 'tag' ? `release with the tag ${channel.tag}` : 'beta release'
  return new CairnError('not_found', `the config has no ${release}`, { reason: 'no_gray_release' })
}

export function contentToJson({
  release,
  content,
}: Pick<ServedConfig, 'release' | 'content'>): ConfigText {
  const { encryptedDataKey, pendingDetails } = release
  const pendingAbout = pendingDetails?.after
  return exactly({ ...releaseToJson(release), encryptedDataKey, content, pendingAbout })
}

function listVersions({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /config/versions',
    parse: ({ params }) => ({
      config: parseConfigRef(params, V3_CONFIG_PARAMS),
      limit: parseListLimit(params),
    }),
    access: readsConfig,
    async handle({ limit }, grant) {
      const versions = listRestorableVersions(await configs.history(grant))
      const rows = versions.slice(0, limit).map(versionToJson)
      return jsonReply({ count: versions.length, versions: rows })
    },
  })
}

function versionToJson({
  id,
  number,
  at,
  author,
  channel,
  before,
  after,
  attributes,
}: RestorableVersion): ConfigVersion {
  return exactly({
    // Nacos' history calls this `nid`.
    id: String(id),
    number,
    at: isoDate(at),
    by: author.user || null,
    address: author.address,
    message: after?.message ?? '',
    what: after === undefined ? 'deleted' : 'published',
    of: channelName(channel),
    type: (after ?? before)?.type,
    md5: after?.md5 ?? null,
    bytes: after?.bytes ?? 0,
    about: attributes,
  })
}

function getVersion({ configs }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /config/version',
    parse: ({ params }) => ({
      config: parseConfigRef(params, V3_CONFIG_PARAMS),
      number: integerParam(params, 'number') ?? 1,
    }),
    access: readsConfig,
    async handle({ number }, grant) {
      const versions = listRestorableVersions(await configs.history(grant))
      const version = versions.find((entry) => entry.number === number)
      const content = version?.after && (await configs.contentOf(grant, version.after))
      if (version === undefined || content === undefined) {
        const isDeletion = version !== undefined && version.after === undefined
        const problem = isDeletion
          ? `version ${number} deleted the config, so it has no content`
          : `version ${number} of this config does not exist, or has expired from its history`
        throw new CairnError('not_found', problem)
      }
      const { encryptedDataKey } = version.after ?? {}
      return jsonReply({
        ...versionToJson(version),
        encryptedDataKey,
        content,
      })
    },
  })
}

/**
 * Returns the endpoint that lists a config's clients on all members, with the version that each
 * client holds.
 */
function listClients({ configs, configClients }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /config/clients',
    parse: ({ params }) => ({ config: parseConfigRef(params, V3_CONFIG_PARAMS) }),
    access: readsConfig,
    async handle(_input, grant) {
      const { clients, isWhole } = await configClients.list(grant)
      const rows = clients.map((client) => {
        const { address, program, md5, tag, release, isCurrent, askedAt, isBetweenPolls } = client
        const requestedAt = isoDateOrNull(askedAt === undefined ? undefined : askedAt * 1_000)
        return {
          address,
          program: program ?? null,
          isCurrent,
          md5,
          tag: tag || null,
          release: release ?? null,
          askedAt: requestedAt,
          isBetweenPolls,
          since: null,
        }
      })
      const md5 = configs.find(grant)?.formal?.md5 ?? ''
      return jsonReply({ md5, isWhole, clients: rows })
    },
  })
}

/** Returns the endpoint that lists the configs that the clients at an address listen to. */
function listListened({ configClients }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /configs/listened',
    parse: ({ params }) => ({
      namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
      address: parseClientAddress(requiredParam(params, 'ip')),
    }),
    access: seesConfigs,
    async handle({ address }, grant) {
      const { clients, isWhole } = await configClients.listenedFrom(grant, address)
      const configs = clients.map(({ group, dataId: name, md5, isCurrent, requestedAt }) => {
        return { group, name, md5, isCurrent, requestedAt: isoDate(requestedAt * 1_000) }
      })
      return jsonReply({ isWhole, configs })
    },
  })
}

function parseClientAddress(text: string): string {
  const address = parseIpAddress(text)
  if (address === undefined) throw invalid('ip must be an IPv4 or IPv6 address')
  return address
}

/**
 * Returns the endpoint that checks the syntax of config content, such as JSON or YAML, without
 * publishing it. Namespaces can be configured to apply the same check on publish.
 */
function checkContent({ contents, limits }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /config/check',
    bytesMax: limits.bodyBytesMax,
    parse: ({ params }) => ({
      type: optionalParam(params, 'type') || typeFromExtension(optionalParam(params, 'dataId')),
      content: optionalParam(params, 'content'),
    }),
    access: listsNamespaces,
    async handle({ type, content }, grant) {
      const result = await contents.checkDraft(grant, type, content)
      const isChecked = result !== 'unread'
      const mistakes = (typeof result === 'string' ? [] : [result]).map(
        ({ line, column, reason, code }) => ({ line, column, message: reason, code }),
      )
      return jsonReply({ isChecked, mistakes })
    },
  })
}
