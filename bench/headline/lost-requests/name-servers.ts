/** Starts the servers under comparison. Each checks all services with its default settings. */
import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { findFreePort, run } from '../../process.ts'
import { startBuild, startProgram } from '../servers.ts'
import { INSTANCE_PORT } from './instance.ts'
import type { ServerPlan } from './plan.ts'
import type { Service } from './services.ts'

export interface DnsAddress {
  readonly ip: string
  readonly port: number
}

export interface NameServer {
  /** Returns the name that callers use. */
  readonly nameOf: (service: Service) => string
  /** Returns the addresses of all instances that the server gives to callers. */
  readonly listHealthy: (service: Service) => Promise<readonly string[]>
}

interface Setup {
  readonly folder: string
  readonly address: DnsAddress
  readonly services: readonly Service[]
}

export function startNameServer(plan: ServerPlan, setup: Setup): Promise<NameServer> {
  return plan.kind === 'cairn' ? startCairn(plan, setup) : startConsul(plan, setup)
}

async function startCairn({ name, program }: ServerPlan, setup: Setup): Promise<NameServer> {
  const { folder, address, services } = setup
  const tables = services.map(({ name: service, check, instances }) => {
    const addresses = JSON.stringify(instances.map(({ ip }) => `${ip}:${INSTANCE_PORT}`))
    return `[service.${service}]\ncheck.type = "${check}"\ninstances = ${addresses}\n`
  })
  const file = `${folder}/${name}.toml`
  writeFileSync(file, tables.join(''))
  const flags = ['--access.allow_unauthenticated=true']
  const { httpPort } = await startBuild(name, program, { folder, flags, address })
  await run([program, 'apply', file, `--server=http://${address.ip}:${httpPort}`], 300_000)
  const resolver = createResolver(address)
  return {
    nameOf: (service) => `${service.name}.nacos`,
    listHealthy: (service) => resolver.resolve4(`_all.${service.name}.nacos`),
  }
}

/**
 * A check of Consul has no default interval. Its manual's examples have 10 s. Consul gets Cairn's
 * zone, so that the same forwarders serve both.
 */
async function startConsul({ name, program }: ServerPlan, setup: Setup): Promise<NameServer> {
  const { folder, address } = setup
  const services = setup.services.flatMap(({ name: service, check: type, instances }) =>
    instances.map(({ ip }) => {
      const target = type === 'http' ? `http://${ip}:${INSTANCE_PORT}/` : `${ip}:${INSTANCE_PORT}`
      const check = { interval: '10s', [type]: target }
      return { id: ip, name: service, address: ip, port: INSTANCE_PORT, check }
    }),
  )
  const [http, rpc, serf] = [await findFreePort(), await findFreePort(), await findFreePort()]
  const settings = {
    services,
    domain: 'nacos',
    addresses: { dns: address.ip },
    ports: { http, server: rpc, serf_lan: serf, serf_wan: -1, dns: address.port, grpc: -1 },
    disable_update_check: true,
  }
  const file = `${folder}/consul.json`
  writeFileSync(file, JSON.stringify(settings))
  const words = [program, 'agent', '-dev', '-log-level=err', '-bind=127.0.0.1']
  await startProgram(name, http, [...words, `-config-file=${file}`])
  const resolver = createResolver(address)
  return {
    nameOf: (service) => `${service.name}.service.nacos`,
    listHealthy: (service) => resolver.resolve4(`${service.name}.service.nacos`),
  }
}

function createResolver({ ip, port }: DnsAddress): Resolver {
  const resolver = new Resolver({ timeout: 2_000, tries: 3 })
  resolver.setServers([`${ip}:${port}`])
  return resolver
}
