import type { BetaRelease, Config, Release } from '../config/state.ts'

/** Encodes a config without its content, for v3 lists. */
export function configSummaryJson(config: Config, release: Release): string {
  const about = { desc: config.description, configTags: config.labels.join(',') }
  return JSON.stringify({ ...summaryFields(config, release), ...about })
}

/** Encodes a config release with its content, for the v3 API. */
export function configDetailJson(config: Config, release: Release, content: string): string {
  return JSON.stringify(detailFields(config, release, content))
}

export function betaDetailJson(config: Config, beta: BetaRelease, content: string): string {
  const expr = beta.addresses.join(',')
  const grayRule = JSON.stringify({ type: 'beta', version: '1.0.0', expr, priority: 2_147_483_647 })
  return JSON.stringify({ ...detailFields(config, beta, content), grayName: 'beta', grayRule })
}

/** Encodes the response to a v3 client's config query. */
export function configQueryJson(
  release: Release,
  content: string,
  tag: string | null,
  beta: boolean,
): string {
  return JSON.stringify({
    resultCode: 200,
    errorCode: 0,
    message: null,
    requestId: null,
    content,
    encryptedDataKey: release.encryptedDataKey,
    contentType: release.type,
    md5: release.md5,
    lastModified: release.at,
    tag,
    beta,
    success: true,
  })
}

function detailFields(
  config: Config,
  release: Release,
  content: string,
): Readonly<Record<string, unknown>> {
  return {
    ...summaryFields(config, release),
    content,
    desc: config.description,
    encryptedDataKey: release.encryptedDataKey,
    createUser: config.createdBy.user || null,
    createIp: config.createdBy.address,
    configTags: config.labels.join(','),
    schema: config.schema,
  }
}

function summaryFields(config: Config, release: Release): Readonly<Record<string, unknown>> {
  const { ref, id, app, createdAt } = config
  return {
    id: String(id),
    namespaceId: ref.namespace,
    groupName: ref.group,
    dataId: ref.dataId,
    md5: release.md5,
    type: release.type,
    appName: app,
    createTime: createdAt,
    modifyTime: release.at,
  }
}
