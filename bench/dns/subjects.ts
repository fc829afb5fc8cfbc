import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { freeHttpPort } from '../../test/support/free-port.ts'
import { NODE_FLAGS } from '../../test/support/node-flags.ts'
import { populate } from '../http/populate.ts'
import { findFreePort, findProgram, readRss, SERVER_CORE, BenchProcess } from '../process.ts'
import type { Certificate } from './certificate.ts'
import { startDnsmasq } from './dnsmasq.ts'
import type { NativeTools } from './native.ts'
import { startNsd } from './nsd.ts'
import { isStream, type Mix, STATIC_ZONE } from './packets.ts'
import { startKnot, startUnbound, startUnboundCache } from './peers.ts'
import { servesLast, waitForLast, waitForIdle, warm } from './ready.ts'
import { plainZone, writeZone } from './zones.ts'
import type { DnsServerSetup, DnsSubject } from './subject-types.ts'

/** The servers that are compared: each on one core, each with the same names. */

/**
 * The servers that can be compared. `cairn` uses the batch engine, `cairn-realtime` adds real-time
 * thread priority, and `cairn-dgram` uses node:dgram.
 */
export const SUBJECTS = [
  'cairn',
  'cairn-realtime',
  'cairn-dgram',
  'knot',
  'nsd',
  'nsd-full',
  'unbound',
  'dnsmasq',
  'echo',
  'echo-pktinfo',
  'toy',
] as const
export type SubjectName = (typeof SUBJECTS)[number]

/**
 * Returns whether the subject is an echo server, which returns each query with some extra bytes.
 */
export function isEcho(name: SubjectName): boolean {
  return name === 'echo' || name === 'echo-pktinfo'
}

/**
 * Returns whether a server supports a mix. Knot is not a cache, and 3.2 (Debian 12) has no TLS for
 * clients. For dnsmasq, see dnsmasq.ts.
 */
export function canServe(name: SubjectName, mix: Mix): boolean {
  switch (name) {
    case 'cairn':
    case 'unbound':
      return true
    case 'cairn-realtime':
    case 'cairn-dgram':
      return !isStream(mix) && mix !== 'cache'
    case 'knot':
    case 'nsd':
    case 'nsd-full':
      return mix !== 'cache' && mix !== 'dot'
    case 'dnsmasq':
      return mix === 'a' || mix === 'edns' || mix === 'nx'
    case 'echo':
    case 'echo-pktinfo':
    case 'toy':
      return mix !== 'cache' && !isStream(mix)
    default:
      throw new Error('no such server')
  }
}

/** Starts a server with the registry's names and, optionally, the static zone. */
export async function startDns(name: SubjectName, stage: DnsServerSetup): Promise<DnsSubject> {
  switch (name) {
    case 'cairn':
      return await startPopulated(stage, 'batch')
    case 'cairn-realtime':
      return await startPopulated({ ...stage, isRealtime: true }, 'batch')
    case 'cairn-dgram':
      return await startPopulated(stage, 'dgram')
    case 'knot':
      return await startKnot(stage)
    case 'nsd':
      return await startNsd(stage, true)
    case 'nsd-full':
      return await startNsd(stage, false)
    case 'unbound':
      return await startUnbound(stage)
    case 'dnsmasq':
      return await startDnsmasq(stage)
    case 'echo':
      return await startEcho(stage, [])
    case 'echo-pktinfo':
      return await startEcho(stage, ['pktinfo'])
    case 'toy':
      return await startToy()
    default:
      throw new Error('no such server')
  }
}

/** Starts Cairn and registers all names. `flags` are passed to Node. */
async function startPopulated(
  stage: DnsServerSetup,
  engine: 'batch' | 'dgram',
  flags: readonly string[] = [],
): Promise<DnsSubject> {
  const { names, instances, hasStatic, ...rest } = stage
  const isBig = names > SERVICES_MAX || names * instances > INSTANCES_MAX
  const cairn = await startCairn({
    ...rest,
    flags,
    engine,
    ...(hasStatic ? { names } : {}),
    ...(isBig ? { room: { services: names } } : {}),
  })
  const emptyRss = readRss(cairn.subject.pid)
  await populate(cairn.httpPort, {
    services: names,
    instances: 'persistent',
    perService: instances,
  })
  await waitForLast(cairn.dnsPort, stage)
  await waitForIdle(cairn.subject.pid)
  return { ...cairn, emptyRss }
}

/** Above these, Cairn's limits and Node's heap are raised. */
const SERVICES_MAX = 50_000
const INSTANCES_MAX = 400_000

/** Starts a server with only the forwarded zone in its cache. `flags` are passed to Node. */
export async function startCache(
  name: SubjectName,
  stage: DnsServerSetup,
  upstreamPort: number,
  flags: readonly string[] = [],
): Promise<DnsSubject> {
  if (name === 'unbound') return await startUnboundCache(stage, upstreamPort)
  if (name !== 'cairn') throw new Error(`${name} has no cache`)
  const cairn = await startCairn({ forward: `127.0.0.1:${upstreamPort}`, flags })
  await warm(cairn.dnsPort, stage.names)
  return cairn
}

export interface Cairn extends DnsSubject {
  readonly httpPort: number
  readonly grpcPort: number
}

export interface CairnOptions {
  readonly workers?: number
  readonly cores?: readonly number[]
  readonly engine?: 'batch' | 'dgram'
  readonly isInside?: boolean
  readonly isRealtime?: boolean
  /** Flags of Node. */
  readonly flags?: readonly string[]
  /** Raises the limits and heap size to hold this many services in one namespace. */
  readonly room?: { readonly services: number }
  /** Names in a zone of a file; absent: no such zone. */
  readonly names?: number
  /** DNS over TLS. */
  readonly certificate?: Certificate
  /** The upstream server for forwarded names. */
  readonly forward?: string
}

export async function startCairn(options: CairnOptions = {}): Promise<Cairn> {
  const { names, certificate, forward, engine, room, isInside, isRealtime, workers = 1 } = options
  const controlPort = isInside === true ? await findFreePort() : undefined
  const directory = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
  const httpPort = await freeHttpPort()
  const grpcPort = httpPort + 1_000
  const dnsPort = await findFreePort()
  const dotPort = certificate === undefined ? undefined : await findFreePort()
  if (names !== undefined) {
    const zone = plainZone(STATIC_ZONE, names)
    writeFileSync(join(directory, `${zone.apex}zone`), writeZone(zone))
  }
  const file = join(directory, 'cairn.toml')
  writeFileSync(file, '')
  const settings = {
    config: file,
    'http.port': httpPort,
    'grpc.port': grpcPort,
    'dns.port': dnsPort,
    'dns.workers': workers,
    ...(engine === undefined ? {} : { 'dns.engine': engine }),
    ...(isRealtime === true ? { 'dns.realtime': 'true' } : {}),
    ...(room === undefined ? {} : capacitySettings(room.services)),
    'dns.zones_dir': directory,
    'server.data-dir': directory,
    'log.level': 'warn',
    'dns.warm_up': '0s',
    // The instance addresses do not exist or belong to others.
    'health.checks': 'false',
    ...(forward === undefined ? {} : { 'dns.forward': forward }),
    ...(dotPort === undefined ? {} : { 'dns.dot_port': dotPort }),
    ...(certificate === undefined
      ? {}
      : { 'dns.tls_cert': certificate.certificate, 'dns.tls_key': certificate.key }),
  }
  const subject = await BenchProcess.start({
    name: 'cairn',
    cores: options.cores ?? [SERVER_CORE],
    command: [
      'sh',
      'src/launcher/node',
      ...NODE_FLAGS,
      ...(room === undefined ? [] : ['--max-old-space-size=16000']),
      ...(controlPort === undefined ? [] : ['--import', './bench/dns/commit-preload.ts']),
      ...(options.flags ?? []),
      'src/main.ts',
      ...Object.entries(settings).flatMap(([key, value]) => [`--${key}`, String(value)]),
    ],
    ...(controlPort === undefined ? {} : { env: { CAIRN_BENCH_CONTROL: String(controlPort) } }),
    isReady: async () => (await fetch(`http://127.0.0.1:${httpPort}/readyz`)).ok,
  })
  return {
    subject: subject.owns(directory),
    dnsPort,
    httpPort,
    grpcPort,
    ...(dotPort === undefined ? {} : { dotPort }),
    ...(controlPort === undefined ? {} : { controlPort }),
  }
}

function capacitySettings(services: number): Readonly<Record<string, string | number>> {
  return { 'naming.services-per-namespace-max': services, 'dns.table-bytes': '2047MiB' }
}

async function startEcho(stage: DnsServerSetup, args: readonly string[]): Promise<DnsSubject> {
  const { native, workers, cores } = stage
  if (native === undefined) throw new Error('echo is not compiled')
  const dnsPort = await findFreePort()
  const subject = await BenchProcess.start({
    name: 'echo',
    cores,
    command: [native.echo, String(dnsPort), ...args, String(workers)],
    isReady: () => servesLast(dnsPort, 1, ['a'], 0),
  })
  return { subject, dnsPort }
}

async function startToy(): Promise<DnsSubject> {
  const dnsPort = await findFreePort()
  const toy = fileURLToPath(new URL('naive-server.ts', import.meta.url))
  const subject = await BenchProcess.start({
    name: 'toy',
    cores: [SERVER_CORE],
    command: [process.execPath, toy, String(dnsPort)],
    isReady: () => servesLast(dnsPort, 1, ['a']),
  })
  return { subject, dnsPort }
}

const PROGRAMS: Partial<Record<SubjectName, string>> = {
  knot: 'knotd',
  nsd: 'nsd',
  'nsd-full': 'nsd',
  unbound: 'unbound',
  dnsmasq: 'dnsmasq',
}

/** Returns why a subject is unavailable on this host, or undefined if it is available. */
export function whyAbsent(name: SubjectName, native: NativeTools | undefined): string | undefined {
  const program = PROGRAMS[name]
  if (isEcho(name) && native === undefined) return 'not compiled'
  if (program !== undefined && findProgram(program) === undefined) return 'not installed'
  return undefined
}
