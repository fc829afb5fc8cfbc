import type { ConfigText } from '../../../api/configs.ts'
import type { ConfigApi } from '../../remote/api-client.ts'
import { ChangeReport, confirm, countOf, describeChanges, notFoundError, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatObject } from '../format-output.ts'
import type { ConfigArgs } from './usage.ts'
import { formatScopedCommand } from '../../../kernel/command-line.ts'

interface DetailsContext extends Pick<ClientCommandContext, 'write' | 'writeStderr' | 'ask'> {
  readonly api: ConfigApi
  readonly args: ConfigArgs
}

type Attributes = Readonly<Record<'description' | 'app' | 'labels', string>>

/** Runs `cairn config show`. */
export async function showConfig(
  { api, args, write }: DetailsContext,
  dataId: string,
): Promise<number> {
  const { group, published, attributes, labels, gray } = await fetchConfig(api, dataId)
  const { type, bytes, md5, number: version, at: changed, by, message } = published ?? {}
  const listeners = (await fetchListeners(api, dataId)).length
  const fields = { name: dataId, group, type, bytes, md5, version, changed, by, message }
  write(
    formatObject(
      { ...fields, ...attributes, ...(args.output === 'json' && { labels }), gray, listeners },
      args.output,
    ),
  )
  return 0
}

/** Runs `cairn config delete`. */
export async function deleteConfig(context: DetailsContext, dataId: string): Promise<number> {
  const { api, args } = context
  const { published, gray } = await fetchConfig(api, dataId)
  if (!published && !args.stopsGray)
    throw notFoundError('config', dataId, ', apart from gray releases, which --gray stops')
  const { length } = await fetchListeners(api, dataId)
  if (length > 0) warn(context, `${dataId} has ${countOf(length, 'listener')}`)
  if (gray.length > 0 && !args.stopsGray)
    warn(context, `${dataId} has ${countOf(gray.length, 'gray release')}, which --gray also stops`)
  const others = args.stopsGray ? ` and ${countOf(gray.length, 'gray release')}` : ''
  await confirm(args, context, `Delete the config ${dataId}${others}?`)
  for (const tag of args.stopsGray ? gray.map(tagOf) : []) {
    if (tag === undefined) await api.delete('config/beta', { dataId })
    else await api.delete('config', { dataId, tag })
  }
  if (published) await api.delete('config', { dataId })
  const kept =
    gray.length === 0
      ? []
      : await fetchConfig(api, dataId).then(
          (rest) => rest.gray,
          () => [],
        )
  warnOfGrayReleases(context, dataId, kept)
  const stopped = new Set(gray).difference(new Set(kept))
  return new ChangeReport(args, context)
    .add(
      published ? `deleted the config ${dataId}` : undefined,
      ...Array.from(stopped, (release) => `stopped the gray release ${release}`),
    )
    .finish()
}

/** Warns that the clients of gray releases have missed a change of the formal release. */
export function warnOfGrayReleases(
  context: DetailsContext,
  name: string,
  releases: readonly string[],
): void {
  const { namespace, group = '' } = context.args
  for (const release of releases) {
    const tag = tagOf(release)
    const flags = tag === undefined ? { beta: true as const } : { tag }
    const stop = formatScopedCommand('config gray stop', { name, group, namespace }, [], flags)
    warn(context, `the gray release ${release} stays in effect for its clients; to end it: ${stop}`)
  }
}

function tagOf(release: string): string | undefined {
  return release === 'beta' ? undefined : release.slice('tag:'.length)
}

/** Stores `--description`, `--app` and `--labels`, and returns a line for each change. */
export async function updateAttributes(
  { api, args }: DetailsContext,
  dataId: string,
): Promise<readonly string[]> {
  if (Object.keys(args.attributes).length === 0) return []
  const { attributes: before } = await fetchConfig(api, dataId)
  const { description: desc, app: appName, labels: configTags } = { ...before, ...args.attributes }
  await api.call('PUT /config/details', { dataId, desc, appName, configTags })
  return describeChanges(before, (await fetchConfig(api, dataId)).attributes)
}

async function fetchListeners(api: ConfigApi, dataId: string): Promise<readonly unknown[]> {
  return (await api.call('GET /config/clients', { dataId })).clients
}

interface ConfigDetails {
  readonly group: string
  readonly published: ConfigText | null
  /** The attributes as their flags take them. */
  readonly attributes: Attributes
  readonly labels: readonly string[]
  readonly gray: readonly string[]
}

export async function fetchConfig(api: ConfigApi, dataId: string): Promise<ConfigDetails> {
  const { group, about, published, trial, tagged } = await api.call('GET /config', {
    dataId,
  })
  const gray = [...(trial ? ['beta'] : []), ...(tagged ?? []).map(({ tag }) => `tag:${tag}`)]
  if (!published && gray.length === 0) {
    await api.checkNamespace()
    throw notFoundError('config', dataId, ` in ${api.scopeLabel}`)
  }
  const { description = '', app = '', labels = [] } = about ?? {}
  const attributes = { description, app, labels: labels.join() }
  return { group, published, attributes, labels, gray }
}
