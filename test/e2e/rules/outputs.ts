/** Reads every output of a server, and compares it with the model. */
import type { DnsClient } from '../../support/dns-client.ts'
import type { Api } from './api.ts'
import type { Instance, Model } from './model.ts'

const CLUSTERS = ['east', 'west']

/** What one output has shown, beside what the model allows. */
export interface Reading {
  readonly output: string
  readonly actual: readonly string[]
  /** The entries that the output must have. */
  readonly required: readonly string[]
  /** The entries that it may have. */
  readonly allowed: readonly string[]
}

export function isRight({ actual, required, allowed }: Reading): boolean {
  return required.every((it) => actual.includes(it)) && actual.every((it) => allowed.includes(it))
}

export function describeReading({ output, actual, required, allowed }: Reading): string {
  const atMost = allowed.length > required.length ? `, and at most [${allowed.join(', ')}]` : ''
  return `${output} has [${actual.join(', ')}], but should have [${required.join(', ')}]${atMost}`
}

/** Reads the outputs from which callers take addresses. Each entry is an address. */
export function readAnswers(
  api: Api,
  dns: DnsClient,
  model: Model,
  service: string,
): Promise<readonly Reading[]> {
  const readings = [undefined, ...CLUSTERS].flatMap((cluster) => {
    const name = `_all.${cluster === undefined ? '' : `_c-${cluster}.`}${service}.nacos`
    const list = `the Nacos list of ${service}${cluster === undefined ? '' : ` for ${cluster}`}`
    const listed = listUsable(api, service, cluster).then((hosts) => hosts.map(({ ip }) => ip))
    return [
      readExactly(name, dns.addresses(name), addressesOf(model.answer(service, 'dns', cluster))),
      readExactly(list, listed, addressesOf(model.answer(service, 'nacos', cluster))),
    ]
  })
  return Promise.all([...readings, readMainName(dns, model, service)])
}

/** Reads what operators see: the status of the name, and each instance's state and values. */
export async function readStatus(api: Api, model: Model, service: string): Promise<Reading> {
  const found = await api.findService(service)
  const isUp = found?.status.status === 'ok' || found?.status.status === 'degraded'
  const actual = (found?.instances ?? []).map(
    ({ ip, state, weight, metadata }) => `${ip} ${state} ${metadata['version']} weight ${weight}`,
  )
  const expected = model
    .instancesOf(service)
    .map(({ place, state, weight, version }) => `${place.ip} ${state} ${version} weight ${weight}`)
  const shouldBeUp = model.answer(service, 'dns').length > 0
  return await readExactly(
    `the status of ${service}`,
    [isUp ? 'up' : 'not up', ...actual],
    [shouldBeUp ? 'up' : 'not up', ...expected],
  )
}

/**
 * Reads what the clients of a bridge's other registry would call. They must get the instances that
 * all of Cairn's own callers get, and none that is out of traffic or rolled back. The bridge may
 * export an instance that only a route passes over, because a client may ask for its cluster.
 */
export async function readExport(remote: Api, model: Model, service: string): Promise<Reading> {
  const inDns = addressesOf(model.answer(service, 'dns'))
  const inService = model.instancesOf(service).filter(({ state }) => state === 'well')
  return {
    output: `the export of ${service}`,
    actual: (await listUsable(remote, service)).map(({ ip }) => ip).toSorted(),
    required: addressesOf(model.answer(service, 'nacos')).filter((ip) => inDns.includes(ip)),
    allowed: addressesOf(inService.filter((instance) => !model.isRolledBack(instance))),
  }
}

/** The main name returns a random choice of the instances, which must not be empty. */
async function readMainName(dns: DnsClient, model: Model, service: string): Promise<Reading> {
  const output = `${service}.nacos`
  const actual = await dns.addresses(output)
  const allowed = addressesOf(model.answer(service, 'dns'))
  return { output, actual, required: actual.length > 0 ? [] : allowed, allowed }
}

async function readExactly(
  output: string,
  actual: readonly string[] | Promise<readonly string[]>,
  expected: readonly string[],
): Promise<Reading> {
  return { output, actual: (await actual).toSorted(), required: expected, allowed: expected }
}

interface Host {
  readonly ip: string
  readonly healthy: boolean
  readonly enabled: boolean
  readonly weight: number
}

/** Returns the instances to which a Nacos client library would send requests. */
async function listUsable(api: Api, serviceName: string, clusters?: string): Promise<Host[]> {
  const text = await api.call('GET /nacos/v1/ns/instance/list', { serviceName, clusters })
  const { hosts } = JSON.parse(text) as { hosts: readonly Host[] }
  return hosts.filter(({ healthy, enabled, weight }) => healthy && enabled && weight > 0)
}

function addressesOf(instances: readonly Instance[]): readonly string[] {
  return instances.map(({ place }) => place.ip)
}
