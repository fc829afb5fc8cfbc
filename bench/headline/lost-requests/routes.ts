/** The ways in which the callers' lookups reach a server. */
import { writeFileSync } from 'node:fs'
import { recipe } from '../../../test/support/recipe.ts'
import { BenchProcess, findFreePort, run } from '../../process.ts'
import { isListening } from '../servers.ts'
import type { DnsAddress } from './name-servers.ts'
import type { LabPlan } from './plan.ts'
import type { Site } from './site.ts'

export interface OpenRoute {
  /** Where the server must listen. */
  readonly serverAddress: DnsAddress
  /** The address in the callers' `resolv.conf`. */
  readonly nameServer: string
}

const DNS_PORT = 53

/** Prepares the route to one more server, and starts its forwarder. */
export async function openRoute(plan: LabPlan, site: Site): Promise<OpenRoute> {
  const ip = site.addServerAddress()
  switch (plan.route) {
    case 'direct':
      return { serverAddress: { ip, port: DNS_PORT }, nameServer: ip }
    case 'dnsmasq':
      return startDnsmasq(plan, site, ip)
    case 'coredns':
      return startCoreDns(plan, ip)
  }
}

/** Runs dnsmasq on the callers' host, on a loopback address that ends like the server's. */
async function startDnsmasq(plan: LabPlan, site: Site, ip: string): Promise<OpenRoute> {
  const nameServer = ip.replace(/^10\./, '127.')
  const { onCallersHost } = site
  const options = [
    '--keep-in-foreground',
    '--conf-file=/dev/null',
    '--pid-file=',
    '--no-resolv',
    '--no-hosts',
    '--bind-interfaces',
    `--listen-address=${nameServer}`,
    `--server=/nacos/${ip}`,
  ]
  await BenchProcess.start({
    name: 'dnsmasq',
    command: [...onCallersHost, plan.forwarder, ...options],
    isReady: async () => (await run([...onCallersHost, 'ss', '-Hlun', 'src', nameServer])) !== '',
  })
  return { serverAddress: { ip, port: DNS_PORT }, nameServer }
}

/** Runs CoreDNS on the server's host, with the block that the README has. */
async function startCoreDns({ folder, forwarder }: LabPlan, ip: string): Promise<OpenRoute> {
  const serverAddress = { ip: '127.0.0.1', port: await findFreePort() }
  const block = recipe('corefile', serverAddress.ip, serverAddress.port)
  const file = `${folder}/Corefile-${ip}`
  writeFileSync(file, block.replace('{\n', `{\n    bind ${ip}\n`))
  await BenchProcess.start({
    name: 'CoreDNS',
    command: [forwarder, '-conf', file],
    isReady: () => isListening(DNS_PORT, ip),
  })
  return { serverAddress, nameServer: ip }
}
