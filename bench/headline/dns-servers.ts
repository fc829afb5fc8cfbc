import { writeFileSync } from 'node:fs'
import { COREDNS } from '../../test/support/recipe.ts'
import { FORWARDED_ZONE, STATIC_ZONE } from '../dns/packets.ts'
import { startKnot } from '../dns/peers.ts'
import { waitForIdle, waitForLast, warm } from '../dns/ready.ts'
import type { DnsServerSetup } from '../dns/subject-types.ts'
import { plainZone, writeLocalData, writeZone, zonesOf } from '../dns/zones.ts'
import { populate } from '../http/populate.ts'
import { CLIENT_CORE, findFreePort } from '../process.ts'
import { CAIRN, showProgress, type Comparison, type Contender } from './comparison.ts'
import { addRules, startBuild, startProgram } from './servers.ts'

interface DnsServer extends Contender {
  readonly dnsPort: number
}

export interface DnsContender extends DnsServer {
  readonly canForward: boolean
  /** True for a build that has the peers' zone files instead of instances, to compare memory. */
  readonly isForMemory: boolean
}

interface DnsSite extends DnsServerSetup {
  readonly folder: string
  readonly upstreamPort: number
}

/** Starts the builds and the installed peers with the same names, and leaves them suspended. */
export async function startDnsServers(
  comparison: Comparison,
  setup: DnsServerSetup,
  stack: AsyncDisposableStack,
): Promise<readonly DnsContender[]> {
  const { builds, folder } = comparison.options
  const upstream = await startUpstream(builds.get(CAIRN) ?? '', folder)
  stack.use(upstream.server)
  const site = { ...setup, folder, upstreamPort: upstream.dnsPort }
  const contenders: DnsContender[] = []
  const add = async (
    { server, dnsPort }: DnsServer,
    canForward = true,
    isForMemory = false,
  ): Promise<void> => {
    stack.use(server)
    await waitForLast(dnsPort, setup)
    if (canForward) await warm(dnsPort, setup.names)
    await waitForIdle(server.pid)
    server.pause()
    contenders.push({ server, dnsPort, canForward, isForMemory })
    showProgress(`${server.name} serves DNS`)
  }
  for (const [name, command] of builds) {
    await add(await startCairn(name, command, site, name === CAIRN ? comparison.options.rules : 0))
    await add(await startCairnWithFiles(name, command, site), true, true)
  }
  if (comparison.findPeer('Knot DNS', 'knotd')) {
    await comparison.start('Knot DNS', async () => {
      const { subject, dnsPort } = await startKnot(setup)
      await add({ server: subject, dnsPort }, false)
    })
  }
  const unbound = comparison.findPeer('Unbound', 'unbound')
  if (unbound) await comparison.start('Unbound', async () => add(await startUnbound(unbound, site)))
  const coreDns = comparison.findPeer('CoreDNS', COREDNS)
  if (coreDns) await comparison.start('CoreDNS', async () => add(await startCoreDns(coreDns, site)))
  return contenders
}

/** Starts a server that answers for every name of the forwarded zone. */
function startUpstream(command: string, folder: string): Promise<DnsServer> {
  const zone = plainZone(FORWARDED_ZONE, 1)
  const records = zone.records.map((record) => record.replace(/^\S+/, '*'))
  const zones = { [`${FORWARDED_ZONE}.zone`]: writeZone({ ...zone, records }) }
  return startBuild('upstream', command, { folder, zones, core: CLIENT_CORE })
}

async function startCairn(
  name: string,
  command: string,
  site: DnsSite,
  rules: number,
): Promise<DnsServer> {
  const cairn = await startBuild(name, command, {
    folder: site.folder,
    zones: { [`${STATIC_ZONE}.zone`]: writeZone(plainZone(STATIC_ZONE, site.names)) },
    // The addresses of the instances do not exist, or belong to others.
    flags: ['--health.checks=false', `--dns.forward=127.0.0.1:${site.upstreamPort}`],
  })
  // A host's drain searches all instances, so the rules come first.
  await addRules(cairn.httpPort, rules)
  await populate(cairn.httpPort, { services: site.names, instances: 'persistent' })
  return cairn
}

function startCairnWithFiles(name: string, command: string, site: DnsSite): Promise<DnsServer> {
  return startBuild(name, command, {
    folder: site.folder,
    zones: Object.fromEntries(zonesOf(site).map((zone) => [`${zone.apex}zone`, writeZone(zone)])),
    flags: ['--dns.zone=unused.', `--dns.forward=127.0.0.1:${site.upstreamPort}`],
  })
}

/** Starts Unbound without validation, which Cairn does not do either. */
async function startUnbound(command: string, site: DnsSite): Promise<DnsServer> {
  const dnsPort = await findFreePort()
  const file = `${site.folder}/unbound.conf`
  const settings = [
    `server: interface: 127.0.0.1@${dnsPort} username: "" chroot: "" pidfile: "" use-syslog: no`,
    'do-not-query-localhost: no module-config: iterator msg-cache-size: 32m rrset-cache-size: 32m',
    ...zonesOf(site).map((zone) => writeLocalData(zone)),
    `forward-zone: name: . forward-addr: 127.0.0.1@${site.upstreamPort}\n`,
  ]
  writeFileSync(file, settings.join('\n'))
  return { dnsPort, server: await startProgram('Unbound', dnsPort, [command, '-d', '-c', file]) }
}

/** Starts CoreDNS with a cache that holds all names of a run, like those of the other programs. */
async function startCoreDns(command: string, site: DnsSite): Promise<DnsServer> {
  const dnsPort = await findFreePort()
  const file = `${site.folder}/Corefile`
  const block = (apex: string, plugins: string): string =>
    `${apex}:${dnsPort} {\nbind 127.0.0.1\n${plugins}\n}\n`
  let text = block('.', `cache {\nsuccess 100000\n}\nforward . 127.0.0.1:${site.upstreamPort}`)
  for (const zone of zonesOf(site)) {
    writeFileSync(`${site.folder}/${zone.apex}zone`, writeZone(zone))
    text += block(zone.apex, `file ${site.folder}/${zone.apex}zone {\nreload 0\n}`)
  }
  writeFileSync(file, text)
  return { dnsPort, server: await startProgram('CoreDNS', dnsPort, [command, '-conf', file]) }
}
