import { existsSync, realpathSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import type { ConfigVersion } from '../../../api/configs.ts'
import { asObjects, asObject, asString } from '../../../kernel/json.ts'
import { lacksContent, whyLeftOut } from '../../../adapters/config-archive/entry-names.ts'
import { unpackConfigs } from '../../../adapters/config-archive/unpack.ts'
import { ZipArchive } from '../../../adapters/config-archive/unzip.ts'
import { typeFromExtension } from '../../../core/config/content-type.ts'
import { explainIllegalName } from '../../../core/config/ids.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { assert } from '../../../kernel/assert.ts'
import { invalidEntriesError } from './invalid-entries.ts'
import { isCipherId } from '../../remote/encrypted-configs.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { fetchAllPages, ConfigApi, isLate, type Form } from '../../remote/api-client.ts'
import { readBytes, readUtf8File, writePrivateFile } from './files.ts'
import { sanitizeForTerminal, formatJson, formatRows, type OutputRow } from '../format-output.ts'
import { runGray } from './gray.ts'
import type { ConfigArgs } from './usage.ts'
import { syncToFile, watchConfig } from './watch.ts'
import { ChangeReport, existsError, notFoundError } from '../changes.ts'
import {
  deleteConfig,
  showConfig,
  updateAttributes,
  fetchConfig,
  warnOfGrayReleases,
} from './details.ts'
import { CONTENT_TYPES } from '../../../core/nacos/parse-config.ts'
import { editContent } from './editor.ts'
import { checkSyntax } from './syntax.ts'
import { DeliveryWait } from './delivery.ts'
import { forceParam, refusePlainText, warnOfPlainText } from './plain-text.ts'
import type {
  RawConfig,
  RawConfigDetails,
  RawConfigChange,
  RawImportResult,
  RawImportItem,
} from '../../remote/nacos-responses.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

const PAGE_SIZE = 500
const HEADINGS = { name: 'data id', what: 'action', why: 'message' }
/** Config attributes that a publish request clears unless it sends them again. */
const PRESERVED_FIELDS = ['type', 'desc', 'use', 'effect', 'schema'] as const

type ConfigContext = Omit<ClientCommandContext, 'zone'>

interface VerbContext extends Pick<ConfigContext, 'write' | 'writeStderr' | 'ask'> {
  readonly writeContent: ConfigContext['write']
  readonly api: ConfigApi
  readonly args: ConfigArgs
  /** Set with `--wait`. */
  readonly delivery: DeliveryWait | undefined
  readonly print: (rows: readonly OutputRow[]) => void
}

/** Runs `cairn config` and returns the exit code. */
export async function runConfig(args: ConfigArgs, context: ConfigContext): Promise<number> {
  rejectIllegalNames(args)
  if (args.verb === 'watch' && args.sync !== undefined) return syncToFile(args, args.sync, context)
  if (args.backup !== undefined) return exportFromBackup(args.backup, args, context)
  const { url, write, writeContent = write, writeStderr, ask } = context
  const api = new ConfigApi(url, args.namespace, args.group)
  const print = (rows: readonly OutputRow[]): void => write(formatRows(rows, args.output, HEADINGS))
  if (args.verb === 'watch') return watchConfig(args, context, (row) => print([row]))
  const delivery =
    args.waitMs === undefined
      ? undefined
      : new DeliveryWait({ api, writeStderr }, args.positionals[0])
  const exitCode = await HANDLERS[args.verb](
    { api, args, write, writeContent, writeStderr, ask, print, delivery },
    ...args.positionals,
  )
  await delivery?.finish(args.waitMs ?? 0)
  return exitCode
}

/** The subcommands that take patterns or an archive, instead of naming one config. */
const BULK_VERBS: ReadonlySet<ConfigArgs['verb']> = new Set(['list', 'export', 'import'])

/** Throws a helpful error for a name that the server would reject with Nacos' terse one. */
function rejectIllegalNames({ verb, gray, positionals, group = '' }: ConfigArgs): void {
  if (BULK_VERBS.has(verb)) return
  // The server ignores spaces around a parameter.
  const dataId = (gray?.dataId ?? positionals[0]).trim()
  const message = explainIllegalName('data ID', dataId) ?? explainIllegalName('group', group.trim())
  if (message !== undefined) throw invalid(message)
}

type VerbHandler = (
  context: VerbContext,
  ...positionals: ConfigArgs['positionals']
) => Promise<number>

const HANDLERS: Readonly<Record<Exclude<ConfigArgs['verb'], 'watch'>, VerbHandler>> = {
  async get({ api, args, writeContent, print }, dataId) {
    const config = await requireConfig(api, dataId)
    const content = asString(config.content)
    if (args.output === 'table') writeContent(content)
    else print([{ ...rowOf(config), content }])
    return 0
  },
  show: showConfig,
  delete: deleteConfig,
  async add(context, dataId, file) {
    if (await context.api.find(dataId)) throw existsError('config', dataId)
    return HANDLERS.set(context, dataId, file, '')
  },
  async set(context, dataId, file) {
    if (file === '' && Object.keys(context.args.attributes).length > 0) {
      return new ChangeReport(context.args, context)
        .add(...(await updateAttributes(context, dataId)))
        .finish()
    }
    const { type } = context.args
    const content = readContent(file)
    await publish(context, dataId, content, type === undefined ? {} : { type }, { file })
    for (const change of await updateAttributes(context, dataId))
      context.writeStderr(`${sanitizeForTerminal(change)}\n`)
    return 0
  },
  async list({ api, args, print, writeStderr }, pattern) {
    const configs = await search(api, args, pattern)
    if (configs.length === 0) await api.checkNamespace()
    if (configs.length === 0 && args.output === 'table') writeStderr('no configs found\n')
    print(configs.map(rowOf))
    return 0
  },
  diff,
  edit,
  async history({ api, print }, dataId) {
    const entries = await history(api, dataId)
    // The config may exist even though its history has expired.
    if (entries.length === 0) await requireConfig(api, dataId)
    const versions = await versionsOf(api, dataId)
    const rows = entries.map((entry) => historyRow(entry, versions.get(asString(entry.id))))
    const oldest = Number(entries.at(-1)?.id)
    const older = versions.values().filter(({ id }) => Number(id) < oldest)
    print([...rows, ...older.map(replacedVersionRow)])
    return 0
  },
  async rollback(context, dataId, version) {
    const { api } = context
    const versions = await versionsOf(api, dataId)
    // A Nacos history ID refers to the content before that change.
    const isId = versions.has(version)
    const numbered = isId
      ? undefined
      : await api.call('GET /config/version', { dataId, number: unchecked(version) })
    const old: RawConfig = numbered ?? asObject(await api.get('history', { dataId, nid: version }))
    const target = numbered ?? findReplaced(versions, version, old)
    const overrides: Form = {
      ...restoredAttributes([...versions.values()], target),
      type: asString(old.type),
      encryptedDataKey: asString(old.encryptedDataKey),
      changeMessage: isId ? '' : `rolled back to version ${version}`,
    }
    if (isId && target !== undefined) {
      context.writeStderr(`${version} is a history ID, which restores version ${target.number}\n`)
    }
    await publish(context, dataId, asString(old.content), overrides)
    return 0
  },
  async export(context, _file, pattern) {
    const { api, args } = context
    const dataIds = (await search(api, args, pattern)).map(({ dataId }) => asString(dataId))
    if (dataIds.length === 0) {
      await api.checkNamespace()
      throw new CairnError('not_found', 'nothing to export: no config matches')
    }
    const archive = await api.download('config/export', { ...groupFilter(args), dataId: pattern })
    return saveExport(args, context, archive, dataIds)
  },
  import: upload,
  async gray(context) {
    const { gray } = context.args
    assert(gray !== undefined, 'config gray has its own arguments')
    await runGray({ ...context, write: context.writeContent }, gray)
    return 0
  },
}

/** Compares the published content with a file, or else the versions `from` and `to`. */
async function diff(
  context: VerbContext,
  dataId: string,
  from: string,
  to: string,
): Promise<number> {
  const { api, write, writeStderr } = context
  const fetchVersion = async (number: string): Promise<string> =>
    (await api.call('GET /config/version', { dataId, number: unchecked(number) })).content
  const [before, after] =
    to === ''
      ? [asString((await requireConfig(api, dataId)).content), readUtf8File(from)]
      : [await fetchVersion(from), await fetchVersion(to)]
  const { describeLineEnds, formatHunks } = await import('./unified-diff.ts')
  const changed = before !== after
  const hunks = changed ? formatHunks(before, after) : ''
  const names = to === '' ? `--- ${dataId}\n+++ ${from}` : `--- version ${from}\n+++ version ${to}`
  const text = hunks === '' ? '' : `${names}\n${hunks}`
  if (context.args.output === 'json') write(formatJson({ changed, diff: text }))
  else write(text.replaceAll(/[^\n\t -~]+/g, sanitizeForTerminal))
  if (!changed) return 0
  const [old, next] = [before, after].map(describeLineEnds)
  if (hunks === '' || (old && next && old !== next)) {
    writeStderr(`the line ends change from ${old} to ${next}\n`)
  }
  return 1
}

async function edit(context: VerbContext, dataId: string): Promise<number> {
  const { content, md5, encryptedDataKey } = await requireConfig(context.api, dataId)
  if (encryptedDataKey) throw invalid(`${dataId} is encrypted, so only its clients can change it`)
  await editContent({ dataId, content: asString(content) }, context, async (draft) => {
    await publish(context, dataId, draft, {}, { baseMd5: asString(md5), file: dataId })
  })
  return 0
}

async function exportFromBackup(
  backup: string,
  args: ConfigArgs,
  context: ConfigContext,
): Promise<number> {
  const { readSavedConfigs } = await import('../backup/contents.ts')
  const { packConfigs } = await import('../../../adapters/config-archive/pack.ts')
  const configs = await readSavedConfigs(
    backup,
    { ...args, pattern: args.positionals[1] },
    args.identityFile,
    context,
  )
  const [file] = args.positionals
  if (existsSync(file) && realpathSync(file) === realpathSync(backup))
    throw invalid(`${file} is the backup; name another file for the export`)
  const dataIds = configs.map(({ dataId }) => dataId)
  return saveExport(args, context, await buffer(packConfigs(configs)), dataIds)
}

/** Writes the archive of `cairn config export`, and returns the exit code. */
function saveExport(
  { positionals: [file], output }: ConfigArgs,
  { write, writeStderr }: Pick<ConfigContext, 'write' | 'writeStderr'>,
  archive: Uint8Array,
  dataIds: readonly string[],
): number {
  const { length } = dataIds
  writePrivateFile(file, archive)
  if (output === 'table') write(`${file}: ${length} config${length === 1 ? '' : 's'}\n`)
  else write(formatRows([{ file, configs: length }], output))
  warnOfExportedCiphertext(dataIds, writeStderr)
  return 0
}

/** Returns the version whose content Nacos' history shows as `entry` under this ID. */
function findReplaced(
  versions: ReadonlyMap<string, ConfigVersion>,
  id: string,
  entry: RawConfig,
): ConfigVersion | undefined {
  const change = versions.get(id)
  const previous = versions
    .values()
    .find((other) => other.of === change?.of && Number(other.id) < Number(id))
  return previous?.md5 === entry.md5 ? previous : change
}

/**
 * Returns the attributes that a rollback restores, as form fields. A version that an older release
 * replaced has none, but the config's deletion may have.
 */
function restoredAttributes(
  versions: readonly ConfigVersion[],
  target: ConfigVersion | undefined,
): Form {
  const about = target?.about ?? versions.find(({ of }) => of === 'all')?.about
  if (about === undefined) return {}
  const { description, app, labels, ...extra } = about
  return {
    ...extra,
    desc: description,
    appName: app,
    configTags: labels.join(),
  }
}

async function requireConfig(api: ConfigApi, dataId: string): Promise<RawConfig> {
  const config = await api.find(dataId)
  if (config !== undefined) return config
  throw notFoundError('config', dataId, ` in ${api.scopeLabel}`)
}

interface ContentSource {
  /** The MD5 of the content from which the new content was made, if known. */
  readonly baseMd5?: string
  /** The file that has the new content. Absent for an earlier version, whose syntax is accepted. */
  readonly file?: string
}

/**
 * Publishes a config with compare-and-set on its MD5. Attributes that are not in `overrides` keep
 * their values.
 */
async function publish(
  context: VerbContext,
  dataId: string,
  content: string,
  overrides: Form,
  { baseMd5, file }: ContentSource = {},
): Promise<void> {
  const { api, args, print, writeStderr } = context
  if (content.trim() === '') throw invalid('a config cannot be empty')
  const existing = (await api.find(dataId)) ?? {}
  const all: RawConfig & RawConfigDetails = { ...existing, ...(await api.getDetails(dataId)) }
  const preserved = Object.fromEntries(PRESERVED_FIELDS.map((name) => [name, asString(all[name])]))
  const casMd5 = asString(existing.md5)
  if (casMd5 !== (baseMd5 ?? casMd5)) {
    const advice = 'nothing was published. Compare your draft with cairn config diff'
    throw new CairnError('conflict', `${dataId} has changed since you opened it; ${advice}`)
  }
  const implied = CONTENT_TYPES.find(
    (type) => dataId.includes('.') && type === typeFromExtension(dataId),
  )
  const type = asString(existing.type ?? implied)
  // A data key belongs to one ciphertext.
  const formerKey = asString(all.encryptedDataKey)
  const encryptedDataKey = existing.content === content ? formerKey : ''
  const form = { ...preserved, type, encryptedDataKey, ...overrides, dataId, content }
  if (formerKey !== '' && form.encryptedDataKey === '') refusePlainText(args, dataId)
  const before = casMd5 === '' ? undefined : { type, content: asString(existing.content) }
  const subject = { dataId, published: before, draft: form }
  const warning = file === undefined ? '' : await checkSyntax(context, { ...subject, file })
  await context.delivery?.begin(content)
  await api.post('config', { ...form, ...forceParam(args) }, casMd5 === '' ? {} : { casMd5 })
  const published = await requireConfig(api, dataId)
  print([rowOf(published)])
  const isSame = casMd5 === published.md5 && existing.type === published.type
  const change = casMd5 === '' ? `created ${dataId}` : `updated ${dataId}`
  const outcome = isSame ? `the content of ${dataId} is unchanged` : change
  const details = await fetchConfig(api, dataId)
  const version = Number(details.published?.number)
  if (args.output === 'table') writeStderr(`${outcome} (version ${version})\n`)
  warnOfGrayReleases(context, dataId, details.gray)
  if (form.encryptedDataKey === '') warnOfPlainText({ writeStderr }, dataId, formerKey)
  if (warning !== '') writeStderr(warning)
}

/** Returns the group filter for a search. Without `--group`, all groups match. */
function groupFilter({ group = '' }: ConfigArgs): { readonly groupName: string } {
  return { groupName: group }
}

function search(api: ConfigApi, args: ConfigArgs, pattern: string): Promise<readonly RawConfig[]> {
  const query = {
    ...groupFilter(args),
    search: 'blur',
    dataId: pattern,
    pageSize: String(PAGE_SIZE),
  }
  return fetchAllPages((pageNo) => api.get('config/list', { ...query, pageNo: `${pageNo}` }))
}

function history(api: ConfigApi, dataId: string): Promise<readonly RawConfigChange[]> {
  const query = { dataId, pageSize: String(PAGE_SIZE) }
  return fetchAllPages((pageNo) => api.get('history/list', { ...query, pageNo: `${pageNo}` }))
}

/** Returns a config's versions, keyed by history ID. */
async function versionsOf(
  api: ConfigApi,
  dataId: string,
): Promise<ReadonlyMap<string, ConfigVersion>> {
  const response = await api.call('GET /config/versions', { dataId })
  const { versions } = response
  return new Map(versions.map((version) => [version.id, version]))
}

/** Reads the FILE of `config set`, in whose place users of other tools type the content. */
function readContent(file: string): string {
  try {
    return readUtf8File(file)
  } catch (cause) {
    if (!(cause instanceof CairnError) || cause.code !== 'not_found') throw cause
    const advice = 'to publish a text: echo TEXT | cairn config set DATAID -'
    throw new CairnError('not_found', `${cause.message}; ${advice}`, { cause })
  }
}

function explainFailedImport(cause: unknown): never {
  if (cause instanceof CairnError && cause.reason === 'import_errors')
    throw invalidEntriesError(cause.message)
  if (!isLate(cause)) throw cause
  const advice = 'to import the rest, use --policy skip or overwrite'
  const message = `the server stalled, and may have imported some of the configs; ${advice}`
  throw new CairnError('unavailable', message, { cause })
}

async function upload(
  { api, args, print, writeStderr }: VerbContext,
  file: string,
): Promise<number> {
  const { policy, output } = args
  const form = new FormData()
  form.set('policy', policy)
  form.set('keepValid', String(!args.isForced))
  form.set('skipInvalid', String(args.skipsInvalid))
  const bytes = readBytes(file)
  if (!args.skipsInvalid) await refuseEmptyEntries(bytes)
  form.set('file', new File([bytes], 'configs.zip'))
  const request = api.upload('config/import', form, policy.toLowerCase() === 'abort')
  const result = asObject<RawImportResult>(await request.catch(explainFailedImport))
  await warnOfCipherConfigs(bytes, writeStderr)
  const { succCount, skipCount, failData, unrecognizedData, invalidData } = result
  const rejected = asObjects<RawImportItem>(invalidData).map(({ group, dataId, reason }) => ({
    name: `${asString(group)}/${asString(dataId)}`,
    reason: asString(reason),
  }))
  const [existing] = asObjects<RawImportItem>(failData)
  const imported = Number(succCount)
  const skipped = Number(skipCount)
  if (existing !== undefined) {
    const name = `${asString(existing.group)}/${asString(existing.dataId)}`
    const rest = `stopped after importing ${imported} configs`
    throw new CairnError(
      'conflict',
      `${name} already exists: ${rest}; use --policy skip or overwrite`,
    )
  }
  const unrecognized = asObjects<RawImportItem>(unrecognizedData).map(({ itemName }) =>
    asString(itemName),
  )
  if (imported + skipped + rejected.length === 0) {
    const found = unrecognized.length === 0 ? '' : `, only ${unrecognized.slice(0, 5).join(', ')}`
    throw invalid(`${file}: the archive has no entries named GROUP/DATAID${found}`)
  }
  const leftOut = [...rejected, ...unrecognized.map((name) => ({ name, reason: whyLeftOut(name) }))]
  if (leftOut.length === 0) print([{ imported, skipped }])
  else if (output !== 'table')
    print([{ imported, skipped, leftOut: leftOut.map(({ name }) => name) }])
  else {
    print([{ imported, skipped }])
    print(leftOut.map(({ name, reason }) => ({ 'not imported': name, reason })))
  }
  return 0
}

/** The server passes over a config without content, as Nacos does, and imports the others. */
async function refuseEmptyEntries(zip: Uint8Array): Promise<void> {
  const { others } = await unpackConfigs(zip)
  const lines = others.filter(lacksContent).map((name) => `${name}: ${whyLeftOut(name)}`)
  if (lines.length > 0) throw invalidEntriesError([...lines, 'nothing was imported'].join('\n'))
}

async function warnOfCipherConfigs(
  zip: Uint8Array,
  note: VerbContext['writeStderr'],
): Promise<void> {
  const { names } = await ZipArchive.open(zip)
  const encrypted = names.filter((name) => isCipherId(name.slice(name.lastIndexOf('/') + 1)))
  const [first] = encrypted
  if (first === undefined) return
  note(
    `warning: the archive has cipher- configs ` +
      `(${encrypted.length}, such as ${sanitizeForTerminal(first)}) ` +
      'but no data keys, and Nacos exports such configs as plain text; ' +
      'to keep them encrypted, copy them with `cairn import nacos --url URL`\n',
  )
}

function warnOfExportedCiphertext(
  dataIds: readonly string[],
  writeStderr: VerbContext['writeStderr'],
): void {
  const encrypted = dataIds.filter(isCipherId)
  const [first] = encrypted
  if (first === undefined) return
  writeStderr(
    `warning: the archive has cipher- configs ` +
      `(${encrypted.length}, such as ${sanitizeForTerminal(first)}) but no data keys, ` +
      'so clients cannot decrypt copies that are imported elsewhere; ' +
      'do not let them overwrite configs in Nacos\n',
  )
}

function rowOf(config: RawConfig): OutputRow {
  const { dataId, groupName, type, md5, appName, modifyTime } = config
  return {
    name: asString(dataId),
    group: asString(groupName),
    type: asString(type),
    md5: asString(md5),
    app: asString(appName),
    changed: timeOf(modifyTime),
  }
}

const OPERATIONS: Readonly<Record<string, string>> = { I: 'created', U: 'changed', D: 'deleted' }

function historyRow(entry: RawConfigChange, version?: ConfigVersion): OutputRow {
  const { id, opType, publishType, srcUser, srcIp, modifyTime } = entry
  return {
    version: version?.number ?? null,
    id: asString(id),
    changed: timeOf(modifyTime),
    what: OPERATIONS[asString(opType).trim()] ?? asString(opType),
    release: asString(publishType),
    user: asString(srcUser),
    address: asString(srcIp),
    why: version?.message ?? '',
  }
}

/** Formats a version that has outlived its entry in Nacos' history, and so has no ID there. */
function replacedVersionRow(version: ConfigVersion): OutputRow {
  const { at, of, by: srcUser } = version
  const publishType = of === 'all' ? 'formal' : 'gray'
  const opType = version.number === 1 ? 'I' : 'U'
  return historyRow({ opType, publishType, srcUser, modifyTime: Date.parse(at) }, version)
}

function timeOf(value: unknown): string {
  return new Date(Number(value)).toISOString()
}
