import { isOfDesktop } from '../../adapters/archive/names.ts'
import { unpackConfigs } from '../../adapters/archive/unpack.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import { userName, type Form } from '../config/api.ts'
import { readBytes } from '../config/files.ts'
import { together } from '../together.ts'
import {
  asShown,
  hasChecks,
  hasSettings,
  namespaceForm,
  type ConfigName,
  type ServiceName,
} from './forms.ts'
import { Connection, NacosV1, openNacos, type Nacos } from './nacos.ts'
import type { Progress } from './progress.ts'
import { refusedThere } from './refusals.ts'
import { Report, type Kind } from './report.ts'
import type { ImportAsked } from './usage.ts'
import { copyUsers } from './users.ts'

/** Things that are compared and written at the same time. */
const TOGETHER = 8

type Write = 'POST' | 'PUT'

type Data = Exclude<Kind, 'users' | 'roles' | 'permissions'>

/** How each kind is made, and how one that is there is changed. */
const CALLS: Readonly<Record<Data, readonly [path: string, make: Write, change: Write]>> = {
  namespaces: ['/v1/console/namespaces', 'POST', 'PUT'],
  configs: ['/v1/cs/configs', 'POST', 'POST'],
  services: ['/v1/ns/service', 'POST', 'PUT'],
  clusters: ['/v1/ns/cluster', 'PUT', 'PUT'],
  instances: ['/v1/ns/instance', 'POST', 'PUT'],
}

type Job = () => Promise<void>

/** `cairn import nacos`, into the server at `url`. Repeating it does what is still to be done. */
export async function runImport(
  { from, isJson }: ImportAsked,
  url: string,
  write: (text: string) => void,
  progress: Progress,
): Promise<number> {
  const target = new Connection(url, new URL(url).password)
  const importer = new Importer(target, progress)
  if (from.kind === 'archive') await importer.addArchive(from.file, from.namespace)
  else {
    const { username, password, namespaces, hasUsers } = from
    const server = new Connection(from.url, '', refusedThere(username))
    const entered = username === '' ? server : await server.login(username, password)
    await importer.addServer(await openNacos(entered), namespaces)
    if (hasUsers) await copyUsers(entered, target, importer.report)
  }
  progress[Symbol.dispose]()
  write(importer.report.print(isJson))
  return importer.report.isWhole ? 0 : 1
}

class Importer {
  readonly report = new Report()
  readonly #server: Connection
  readonly #target: Nacos
  readonly #progress: Progress

  constructor(server: Connection, progress: Progress) {
    this.#server = server
    this.#target = new NacosV1(server)
    this.#progress = progress
  }

  async addServer(source: Nacos, wanted: readonly string[] | undefined): Promise<void> {
    const known = (await source.namespaces()) ?? []
    const ids = wanted ?? known.map(({ namespace = '' }) => namespace)
    if (ids.length === 0) {
      throw new CairnError('not_found', 'the server cannot list its namespaces: use --namespace')
    }
    await this.#addNamespaces(ids, known)
    const jobs: Job[] = []
    for (const id of ids) {
      const configs = await source.configs(id)
      const services = await source.services(id)
      this.#progress.add(configs.length + services.length)
      jobs.push(...configs.map((name) => () => this.#copyConfig(name, () => source.config(name))))
      jobs.push(...services.map((name) => () => this.#copyService(source, name)))
    }
    await this.#run(jobs)
  }

  async addArchive(file: string, namespace: string): Promise<void> {
    const { configs, others } = await unpackConfigs(readBytes(file))
    for (const name of others) {
      if (!isOfDesktop(name)) this.report.refuse('configs', name, 'not GROUP/DATAID')
    }
    await this.#addNamespaces([namespace], [])
    this.#progress.add(configs.length)
    await this.#run(
      configs.map(({ app, description, labels, ...config }) => {
        const tags = labels === undefined ? {} : { config_tags: labels.toSorted().join(',') }
        const form = { tenant: namespace, ...config, appName: app, desc: description, ...tags }
        return () => this.#copyConfig(form, () => Promise.resolve(form))
      }),
    )
  }

  async #addNamespaces(ids: readonly string[], known: readonly Form[]): Promise<void> {
    const held = (await this.#target.namespaces()) ?? []
    for (const id of ids) {
      if (id === '') continue
      const isIt = ({ namespace }: Form): boolean => namespace === id
      const there = held.find(isIt)
      // What does not say more than the id changes nothing.
      const wanted = known.find(isIt) ?? there ?? namespaceForm({ namespace: id })
      await this.report.attempt('namespaces', id, () => this.#put('namespaces', wanted, there))
    }
  }

  async #copyConfig(name: ConfigName, read: () => Promise<Form | undefined>): Promise<void> {
    const { tenant, group, dataId } = name
    await this.report.attempt('configs', [tenant, group, dataId].join('/'), async () => {
      const wanted = await read()
      // The entry was deleted meanwhile.
      if (wanted === undefined) return
      await this.#put('configs', wanted, await this.#target.config({ tenant, group, dataId }))
    })
  }

  async #copyService(source: Nacos, name: ServiceName): Promise<void> {
    const path = `${name.namespaceId}/${name.serviceName}`
    await this.report.attempt('services', path, async () => {
      const wanted = await source.service(name)
      if (wanted === undefined) return
      const { settings, clusters, instances, living } = wanted
      if (living > 0) this.report.leave(path, living)
      const isDeclared = hasSettings(settings) || clusters.some(hasChecks)
      if (!isDeclared && instances.length === 0) return
      const held = await this.#target.service(name)
      if (isDeclared) await this.#put('services', settings, held?.settings)
      // Before the instances, else these are checked in another way for a moment.
      for (const one of clusters) {
        const { clusterName = '' } = one
        const there = held?.clusters.find((other) => other['clusterName'] === clusterName)
        if (there === undefined && !hasChecks(one)) continue
        const isSame = there !== undefined && isPartOf(asShown(one), there)
        await this.report.attempt('clusters', `${path} ${clusterName}`, () => {
          return this.#put('clusters', one, isSame ? one : there)
        })
      }
      for (const one of instances) {
        const there = held?.instances.find((other) => placeOf(other) === placeOf(one))
        await this.report.attempt('instances', `${path} ${placeOf(one)}`, () => {
          return this.#put('instances', one, there)
        })
      }
    })
  }

  async #put(kind: Data, wanted: Form, held: Form | undefined): Promise<void> {
    if (held !== undefined && isPartOf(wanted, held)) {
      this.report.add(kind, 'same')
      return
    }
    const [path, make, change] = CALLS[kind]
    const form = { ...held, ...wanted, src_user: userName() }
    const said = await this.#server.send(held === undefined ? make : change, path, form)
    if (said === 'false') throw invalid('the name is not allowed')
    this.report.add(kind, held === undefined ? 'created' : 'changed')
  }

  async #run(jobs: readonly Job[]): Promise<void> {
    await together(jobs, TOGETHER, async (job) => {
      await job()
      this.#progress.step()
    })
  }
}

function isPartOf(wanted: Form, held: Form): boolean {
  return Object.entries(wanted).every(([name, value]) => held[name] === value)
}

function placeOf({ ip, port, clusterName }: Form): string {
  return `${ip}:${port} in ${clusterName}`
}
