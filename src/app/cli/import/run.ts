import {
  isDesktopFile,
  lacksContent,
  whyLeftOut,
} from '../../../adapters/config-archive/entry-names.ts'
import { unpackConfigs } from '../../../adapters/config-archive/unpack.ts'
import { RemoteNacos } from '../../../adapters/bridge/remote-nacos.ts'
import { NODE_RUNTIME } from '../../../client/node-runtime.ts'
import type { ExportedConfig } from '../../../core/config/exported-config.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import { CairnError, invalid, errorMessage } from '../../../kernel/errors.ts'
import { errorWithAdvice, userName, type Form } from '../../remote/api-client.ts'
import { readBytes } from '../config/files.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { failFast, isCipherId, type QueryContent } from '../../remote/encrypted-configs.ts'
import {
  withoutPassword,
  hasChecks,
  isChecked,
  namespaceForm,
  sortedJson,
  listWithdrawnEphemeral,
  type RemoteConfigName,
} from '../../remote/nacos-forms.ts'
import { isCairn, NacosV1, openNacos, type NacosReadApi } from '../../remote/nacos-http.ts'
import { undefinedIfDenied, findContextPath, NacosHttpSession } from '../../remote/nacos-session.ts'
import type { Progress } from '../progress.ts'
import { nacosErrorMapper } from '../../remote/nacos-auth-hints.ts'
import { ImportReport, type ImportKind } from './report.ts'
import type { Archive, ImportArgs } from './usage.ts'
import { copyUsers } from './users.ts'
import { verifyNamespace, type NamespaceTally, type ServiceTally } from './verify.ts'
import { routeUrl } from '../../remote/server-url.ts'
import { createGrayReporter, type GrayReporter } from './gray-releases.ts'
import {
  dnsMetadataOf,
  metadataOf,
  instanceLabel,
  isDeclared,
  warnOfServiceSurplus,
} from './surplus.ts'
import { checkCopyable, findAliasWarnings } from './cairn-source.ts'
import { EntryCheck, type PlannedEntry } from './check-entries.ts'
import { invalidEntriesError } from '../config/invalid-entries.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'

/** The number of items that are compared and written concurrently. */
const CONCURRENCY = 8

type WriteMethod = 'POST' | 'PUT'

type DataKind = Exclude<ImportKind, 'users' | 'roles' | 'permissions'>

/** The API path for each kind of item, with the HTTP methods that create and update it. */
const CALLS: Readonly<
  Record<DataKind, readonly [path: string, make: WriteMethod, change: WriteMethod]>
> = {
  namespaces: ['/v1/console/namespaces', 'POST', 'PUT'],
  configs: ['/v1/cs/configs', 'POST', 'POST'],
  services: ['/v1/ns/service', 'POST', 'PUT'],
  clusters: ['/v1/ns/cluster', 'PUT', 'PUT'],
  // A PUT would create an override, which the instance's own client could not change.
  instances: ['/v1/ns/instance', 'POST', 'POST'],
}

type Job = () => Promise<void>

type SourceService = Awaited<ReturnType<NacosReadApi['service']>>

/** What the source has in a namespace. An entry lacks its value if it is gone or unreadable. */
interface SourceNamespace {
  readonly tally: NamespaceTally
  readonly configs: ReadonlyMap<RemoteConfigName, Form | undefined>
  readonly services: ReadonlyMap<ServiceTally, SourceService>
}

const DECRYPTED =
  'is stored without a data key, and as plain text if Nacos exported it. ' +
  'Clients with the encryption plugin cannot read it: import it with --url'
const NOT_DECRYPTED =
  'is encrypted, and Cairn neither decrypts nor encrypts: readers without the encryption plugin ' +
  'get ciphertext, and only a client with the plugin can publish a new encrypted version'

const PARTIAL = 'The import is partial. Run the same command again to copy the rest.'

/**
 * Runs `cairn import nacos` against the Cairn server at `url`. The import is idempotent, so a rerun
 * copies only the differences.
 */
export async function runImport(
  { from, isJson, isForced, skipsInvalid }: ImportArgs,
  context: Pick<ClientCommandContext, 'url' | 'servers' | 'write' | 'waitForSignal'>,
  progress: Progress,
): Promise<number> {
  const { write } = context
  const url = (await context.servers?.select()) ?? context.url
  const requests = new AbortController()
  const targetUrl = routeUrl(url, '/nacos/').href
  const target = new NacosHttpSession(
    targetUrl,
    new URL(url).password,
    errorWithAdvice,
    requests.signal,
  )
  const importer = new Importer(target, progress, { isForced, skipsInvalid })
  const { report } = importer
  using resources = new DisposableStack()
  // The sockets and timers of the gRPC client do not keep the process alive.
  resources.defer(NODE_RUNTIME.hold())
  const copy = async (): Promise<void> => {
    if (from.kind === 'archive') return importer.addArchive(from)
    const { username, password, namespaces, includesUsers } = from
    const open = (base: string): NacosHttpSession =>
      new NacosHttpSession(base, '', nacosErrorMapper(username), requests.signal)
    const server = await findContextPath(from.url, open)
    let grpc: RemoteNacos | undefined
    const queryContent = failFast(({ tenant, ...key }) => {
      requests.signal.throwIfAborted()
      const options = { ...from.grpc, url: server.clientUrl, username, password, ca: '' }
      grpc ??= resources.use(new RemoteNacos(options))
      return grpc.queryConfig(parseNamespaceId(tenant), key)
    })
    const session = username === '' ? server : await server.login(username, password)
    const source = await openNacos(session)
    if (await isCairn(source, session)) importer.cairnSource = session
    const reportGray = createGrayReporter(source, session, report)
    await importer.addServer(source, namespaces, queryContent, reportGray)
    const isFromCairn = importer.cairnSource !== undefined
    if (includesUsers) await copyUsers(session, target, report, { isForced, isFromCairn })
  }
  const interrupted = context.waitForSignal().then(() => {
    throw new CairnError('unavailable', 'interrupted by a signal')
  })
  try {
    await Promise.race([copy(), interrupted]).finally(() => {
      requests.abort()
      progress[Symbol.dispose]()
    })
  } catch (error) {
    if (!report.hasStarted) throw error
    write(report.format(isJson, true))
    const code = error instanceof CairnError ? error.code : 'internal'
    throw new CairnError(code, `${errorMessage(error)}\n${PARTIAL}`, { cause: error })
  }
  write(report.format(isJson))
  return report.isComplete ? 0 : 1
}

/**
 * An import reads all entries from the source, has the server check them, and only then writes. So
 * it holds the source's contents in memory, and writes exactly what has been checked.
 */
class Importer {
  readonly report = new ImportReport()
  /** The source server, if it is another Cairn. */
  cairnSource: NacosHttpSession | undefined
  readonly #server: NacosHttpSession
  readonly #target: NacosReadApi
  readonly #progress: Progress
  /** The parameters with which the server tells the import's writes from edits. */
  readonly #marks: Form
  readonly #isForced: boolean
  readonly #skipsInvalid: boolean
  readonly #check: EntryCheck

  constructor(
    server: NacosHttpSession,
    progress: Progress,
    { isForced, skipsInvalid }: Pick<ImportArgs, 'isForced' | 'skipsInvalid'>,
  ) {
    this.#skipsInvalid = skipsInvalid
    this.#check = new EntryCheck(server, this.report, isForced)
    this.#marks = { cairnImport: 'true', force: String(isForced) }
    this.#isForced = isForced
    this.#server = server
    this.#target = new NacosV1(server)
    this.#progress = progress
  }

  async addServer(
    source: NacosReadApi,
    requestedIds: readonly string[] | undefined,
    queryContent: QueryContent,
    reportGray: GrayReporter,
  ): Promise<void> {
    // The list only adds names and descriptions to namespaces that the user has selected.
    const listing = source.namespaces()
    const sourceNamespaces =
      (await (requestedIds ? listing.catch(undefinedIfDenied) : listing)) ?? []
    const ids = [
      ...new Set(requestedIds ?? sourceNamespaces.map(({ namespace = '' }) => namespace)),
    ]
    if (ids.length === 0) {
      throw new CairnError('not_found', 'the server cannot list its namespaces: use --namespace')
    }
    const namespaces: SourceNamespace[] = []
    for (const id of ids) {
      const read = await this.#readNamespace(source, id, queryContent)
      namespaces.push(read)
      await this.#check.check(id, listEntries(read, sourceNamespaces))
    }
    this.#refuseInvalid()
    await this.#addNamespaces(ids, sourceNamespaces)
    const warnings = this.cairnSource && (await findAliasWarnings(this.cairnSource, ids))
    for (const warning of warnings ?? []) this.report.warn(warning)
    const jobs: Job[] = []
    for (const { tally, configs, services } of namespaces) {
      if (!this.#check.hasFailed('namespaces', tally.id))
        await this.#warnOfSurplus(tally, [...configs.keys()])
      for (const [name, form] of configs) {
        jobs.push(async () => {
          if (await this.#copyConfig(name, form)) tally.importedConfigs++
          await reportGray(name)
        })
      }
      for (const [service, desired] of services)
        jobs.push(() => this.#copyService(service, desired))
    }
    await this.#run(jobs)
    for (const { tally } of namespaces) await verifyNamespace(source, tally, this.report)
    if (requestedIds !== undefined) return
    for (const { namespace = '' } of (await this.#target.namespaces()) ?? []) {
      if (!ids.includes(namespace))
        this.report.warnOfSurplus(`namespace ${namespace}`, 'the console')
    }
  }

  async #readNamespace(
    source: NacosReadApi,
    id: string,
    queryContent: QueryContent,
  ): Promise<SourceNamespace> {
    // The pages of a list that is changing can repeat an entry.
    const names = distinct(await source.configNames(id), configPathOf)
    const serviceCount = await source.countServices(id)
    const tallies: readonly ServiceTally[] = distinct(
      await source.services(id),
      (name) => name.serviceName,
    ).map((listed) => ({ listed, outcome: undefined, persistent: 0, ephemeral: 0, imported: 0 }))
    this.#progress.add(names.length + tallies.length)
    // The maps get their keys first, so that they keep the order of the lists.
    const configs = new Map<RemoteConfigName, Form | undefined>(names.map((n) => [n, undefined]))
    const services = new Map<ServiceTally, SourceService>(tallies.map((t) => [t, undefined]))
    await forEachConcurrent(names, CONCURRENCY, async (name) => {
      const read = (): Promise<Form | undefined> => source.config(name, queryContent)
      configs.set(name, await this.#check.read('configs', configPathOf(name), read))
    })
    await forEachConcurrent(tallies, CONCURRENCY, async (tally) => {
      const { namespaceId, serviceName } = tally.listed
      await this.#check.read('services', servicePathOf(tally), async () => {
        const service = await source.service({ namespaceId, serviceName })
        services.set(tally, service)
        if (service !== undefined && this.cairnSource !== undefined)
          await checkCopyable(this.cairnSource, { namespaceId, serviceName })
      })
    })
    return { tally: { id, serviceCount, services: tallies, importedConfigs: 0 }, configs, services }
  }

  /** Throws if entries have failed the check, unless the user has chosen to skip those. */
  #refuseInvalid(): void {
    const { refusal } = this.#check
    if (refusal !== undefined && !this.#skipsInvalid) throw invalidEntriesError(refusal)
  }

  /** Warns about the configs and services of a namespace that the source does not list. */
  async #warnOfSurplus(
    { id, services }: NamespaceTally,
    configs: readonly RemoteConfigName[],
  ): Promise<void> {
    const existing = new Set((await this.#target.configNames(id)).map(configPathOf))
    for (const path of existing.difference(new Set(configs.map(configPathOf)))) {
      this.report.warnOfSurplus(`config ${path}`, 'the console')
    }
    const names = new Set((await this.#target.services(id)).map(({ serviceName }) => serviceName))
    for (const { listed } of services) names.delete(listed.serviceName)
    await forEachConcurrent([...names], CONCURRENCY, async (serviceName) => {
      const service = await this.#target.service({ namespaceId: id, serviceName })
      if (service) warnOfServiceSurplus(`${id}/${serviceName}`, service, undefined, this.report)
    })
  }

  async addArchive({ file, namespace }: Archive): Promise<void> {
    const { configs, others } = await unpackConfigs(readBytes(file))
    const forms = configs.map((config) => archivedConfigForm(namespace, config))
    await this.#check.check(
      namespace,
      forms.map((form) => ({ kind: 'configs', label: configPathOf(form), form })),
    )
    for (const name of others.filter(lacksContent))
      this.#check.fail('configs', name, whyLeftOut(name))
    this.#refuseInvalid()
    const unreadable = others.filter((name) => !isDesktopFile(name))
    for (const name of unreadable) this.report.reject('configs', name, whyLeftOut(name))
    await this.#addNamespaces([namespace], [])
    this.#progress.add(forms.length)
    let imported = 0
    await this.#run(
      forms.map((form) => async () => {
        if (await this.#copyConfig(form, form)) imported++
      }),
    )
    this.report.compare('configs', file, { source: forms.length + unreadable.length, imported })
  }

  async #addNamespaces(ids: readonly string[], sourceNamespaces: readonly Form[]): Promise<void> {
    const existing = (await this.#target.namespaces()) ?? []
    const named = ids.filter((id) => id !== '')
    let imported = 0
    for (const id of named) {
      const hasId = ({ namespace }: Form): boolean => namespace === id
      const current = existing.find(hasId)
      // If only the ID is known, leave an existing namespace unchanged.
      const listed = sourceNamespaces.find(hasId)
      const desired = listed ?? current ?? namespaceForm({ namespace: id })
      const put = (): Promise<boolean> =>
        this.#put('namespaces', id, desired, current, listed !== undefined)
      if (await this.report.attempt('namespaces', id, put)) imported++
    }
    // The public namespace always exists.
    const skipped = ids.length - named.length
    this.report.compare('namespaces', 'all namespaces', { source: ids.length, imported, skipped })
  }

  /**
   * Copies one config to the destination server. Returns true if the destination has the config
   * afterwards, or keeps an edit of it.
   */
  async #copyConfig(name: RemoteConfigName, desired: Form | undefined): Promise<boolean> {
    const { tenant, group, dataId } = name
    const path = configPathOf(name)
    let isListed = false
    const isDone = await this.report.attempt('configs', path, async () => {
      this.#check.throwIfFailed('configs', path)
      // The config was deleted after it was listed.
      if (desired === undefined) return
      const existing = await this.#target.config({ tenant, group, dataId })
      // Only an archive has no data keys.
      const lacksKey = desired['encryptedDataKey'] === undefined
      const isEncrypted = (existing?.['encryptedDataKey'] ?? '') !== ''
      if (lacksKey && isEncrypted && existing?.['content'] !== desired['content']) {
        throw invalid('the existing config is encrypted, and archives have no data keys: use --url')
      }
      isListed = true
      if (!(await this.#put('configs', path, desired, existing))) return
      if (lacksKey && !isEncrypted && isCipherId(dataId)) {
        this.report.warn(`config ${path} ${DECRYPTED}`)
      } else if (desired['encryptedDataKey'] && this.cairnSource === undefined) {
        this.report.warn(`config ${path} ${NOT_DECRYPTED}`)
      }
    })
    return isDone && isListed
  }

  async #copyService(tally: ServiceTally, desired: SourceService): Promise<void> {
    const { namespaceId, serviceName } = tally.listed
    const name = { namespaceId, serviceName }
    const path = servicePathOf(tally)
    await this.report.attempt('services', path, async () => {
      if (desired === undefined) {
        this.#check.throwIfFailed('services', path)
        tally.outcome = 'skipped'
        return
      }
      const { settings, clusters, ephemeralCount } = desired
      const instances = distinct(desired.instances, instanceLabel)
      tally.persistent = instances.length
      tally.ephemeral = desired.ephemeral
      if (ephemeralCount > 0) this.report.skipEphemeral(path, ephemeralCount)
      for (const address of listWithdrawnEphemeral(desired.hosts))
        this.report.warnOfWithdrawn(path, address)
      this.#check.throwIfFailed('services', path)
      const copied = isDeclared(desired) || instances.length > 0 ? desired : undefined
      const existing = await this.#target.service(name)
      if (existing !== undefined) warnOfServiceSurplus(path, existing, copied, this.report)
      if (copied === undefined) {
        tally.outcome = 'skipped'
        return
      }
      if (isDeclared(desired)) await this.#putService(path, settings, existing?.settings)
      // Copy the clusters first, or the instances would briefly get the wrong health check.
      for (const cluster of clusters) {
        const { clusterName = '' } = cluster
        const current = existing?.clusters.find((other) => other['clusterName'] === clusterName)
        if (current === undefined && !hasChecks(cluster)) continue
        const isSame = current !== undefined && isSubset(withoutPassword(cluster), current)
        const label = `${path} ${clusterName}`
        await this.report.attempt('clusters', label, async () => {
          // Cairn does not return the password of a check, so it cannot be compared.
          const hasPassword = isSame && !isSubset(cluster, current)
          if (hasPassword && !(await this.#send('clusters', label, 'PUT', cluster))) return
          const needsMark = hasChecks(cluster) && !hasPassword
          await this.#put('clusters', label, cluster, isSame ? cluster : current, needsMark)
        })
      }
      const unchecked = new Set(clusters.filter((c) => !isChecked(c)).map((c) => c['clusterName']))
      for (const instance of instances) {
        const current = existing?.instances.find(
          (other) => instanceLabel(other) === instanceLabel(instance),
        )
        const hasHealthChecks = !unchecked.has(instance['clusterName'])
        const label = `${path} ${instanceLabel(instance)}`
        const isImported = await this.report.attempt('instances', label, () =>
          this.#putInstance(label, instance, current, hasHealthChecks),
        )
        if (isImported) tally.imported++
      }
      tally.outcome = 'imported'
    })
  }

  /** Creates or updates a service, and keeps the DNS settings that only the destination has. */
  #putService(path: string, desired: Form, existing: Form | undefined): Promise<boolean> {
    const merged = sortedJson({ ...dnsMetadataOf(existing), ...metadataOf(desired) })
    return this.#put('services', path, { ...desired, metadata: merged }, existing)
  }

  /**
   * Creates or updates a persistent instance on the destination server. The health status is copied
   * from the source only if the instance is new or its cluster has no health checks.
   */
  async #putInstance(
    label: string,
    desired: Form,
    existing: Form | undefined,
    hasHealthChecks: boolean,
  ): Promise<void> {
    const form = existing !== undefined && hasHealthChecks ? withoutHealth(desired) : desired
    if (!(await this.#put('instances', label, form, existing))) return
    // An update of an instance ignores `healthy`.
    if (existing !== undefined && !hasHealthChecks && existing['healthy'] !== desired['healthy']) {
      await this.#server.send('PUT', '/v1/ns/health/instance', { ...desired, ...this.#marks })
    }
  }

  /**
   * Creates or updates an item. Returns false if the item stays as somebody has edited it.
   *
   * With `--force`, an item that is already equal is sent too, so that the server marks it as
   * imported, and later imports may change it. `needsMark` is false if the source says nothing
   * about the item, or if it has been sent already.
   */
  async #put(
    kind: DataKind,
    name: string,
    desired: Form,
    existing: Form | undefined,
    needsMark: boolean = true,
  ): Promise<boolean> {
    const isSame = existing !== undefined && isSubset(desired, existing)
    if (isSame && !(this.#isForced && needsMark)) {
      this.report.add(kind, 'same')
      return true
    }
    const [, create, update] = CALLS[kind]
    const form = { ...existing, ...desired, src_user: userName() }
    if (kind === 'instances' && existing !== undefined)
      form.metadata = sortedJson({ ...metadataOf(existing), ...metadataOf(desired) })
    if (!(await this.#send(kind, name, existing === undefined ? create : update, form)))
      return false
    if (existing === undefined) this.report.addCreated(kind, name)
    else this.report.add(kind, isSame ? 'same' : 'changed')
    return true
  }

  /** Returns false, and names the item in the report, if the server refuses to revert an edit. */
  async #send(kind: DataKind, name: string, method: WriteMethod, form: Form): Promise<boolean> {
    try {
      const response = await this.#server.send(method, CALLS[kind][0], { ...form, ...this.#marks })
      if (response === 'false') throw invalid('Cairn does not allow this name')
      return true
    } catch (error) {
      if (!(error instanceof CairnError) || error.reason !== 'edited') throw error
      this.report.keepEdit(kind, name)
      return false
    }
  }

  async #run(jobs: readonly Job[]): Promise<void> {
    await forEachConcurrent(jobs, CONCURRENCY, async (job) => {
      await job()
      this.#progress.step()
    })
  }
}

function archivedConfigForm(
  tenant: string,
  { app, description, labels, ...config }: ExportedConfig,
): Form & Readonly<Record<keyof RemoteConfigName, string>> {
  return {
    tenant,
    ...config,
    ...(app !== undefined && { appName: app }),
    ...(description !== undefined && { desc: description }),
    ...(labels !== undefined && { config_tags: labels.toSorted().join(',') }),
  }
}

function configPathOf({ tenant, group, dataId }: RemoteConfigName): string {
  return `${tenant}/${group}/${dataId}`
}

function servicePathOf({ listed }: ServiceTally): string {
  return `${listed.namespaceId}/${listed.serviceName}`
}

/** Lists the writes that would copy a namespace. `listed` has the source's namespaces. */
function listEntries(
  { tally: { id }, configs, services }: SourceNamespace,
  listed: readonly Form[],
): readonly PlannedEntry[] {
  const entries: PlannedEntry[] = []
  // The public namespace always exists.
  if (id !== '') {
    const form =
      listed.find(({ namespace }) => namespace === id) ?? namespaceForm({ namespace: id })
    entries.push({ kind: 'namespaces', label: id, form })
  }
  for (const [name, form] of configs)
    if (form !== undefined) entries.push({ kind: 'configs', label: configPathOf(name), form })
  for (const [tally, service] of services) {
    if (service === undefined) continue
    const path = servicePathOf(tally)
    entries.push({ kind: 'services', label: path, form: service.settings })
    for (const form of service.clusters.filter(hasChecks))
      entries.push({ kind: 'clusters', label: `${path} ${form['clusterName']}`, form })
    for (const form of service.instances)
      entries.push({ kind: 'instances', label: `${path} ${instanceLabel(form)}`, form })
  }
  return entries
}

function isSubset(desired: Form, existing: Form): boolean {
  const values = new Map(Object.entries(existing))
  return Object.entries(desired).every(([name, value]) => values.get(name) === value)
}

function withoutHealth({ healthy: _healthy, ...instance }: Form): Form {
  return instance
}

function distinct<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()]
}
