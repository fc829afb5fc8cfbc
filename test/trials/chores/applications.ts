// Starts, drains and replaces the providers of `orders`, and restarts the clients of Cairn.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { HOSTS } from '../cluster/set-up.ts'
import { buildSpringArguments, SPRING, SPRING_CACHE_MS } from '../nacos/applications/spring.ts'
import { fetchPackages } from '../nacos/client.ts'
import { java } from '../nacos/clients/list.ts'
import {
  OPERATOR,
  PROVIDERS,
  type ChoreSite,
  type Client,
  type Provider,
  type WebHost,
} from './site.ts'
import type { ChoreClient } from './judge.ts'

export const DRAINS = 'services/release'
export const UNIT_HOSTS = ['web1', 'web2', 'app'] as const
const NACOS = join(import.meta.dirname, '../nacos')
const NACOS_1 = java('1.4.8')
const PORTS = { spring: 8081, nacos1: 8082 } as const
/** A Nacos 1.x client that has missed a push polls after this time (`cacheMillis`). */
const POLL_MS = 10_000
/** A provider keeps running this long after all caches have expired, to receive wrong requests. */
const WATCH_MS = 2_000
const JAVA_START_SECONDS = 240

export function prepareJava(): void {
  for (const packages of [SPRING, NACOS_1]) fetchPackages(packages)
}

function listServers(site: ChoreSite, client: Client): string {
  const scheme = site.tlsClients.has(client) ? 'https://' : ''
  return Object.values(HOSTS)
    .map((address) => `${scheme}${address}:8848`)
    .join()
}

function startJava(site: ChoreSite, client: Client, args: readonly string[]): void {
  const options = site.manual.readBlock('reference/nacos-clients', '-DserverAddr', {
    '/usr/local/share/ca-certificates/cairn.crt': `${site.logs}/ca.crt`,
  })
  const tls = [
    ...(client === 'nacos1' ? [] : options.trim().split('\n')),
    `-Djavax.net.ssl.trustStore=${site.logs}/ca.p12`,
    '-Djavax.net.ssl.trustStorePassword=changeit',
  ]
  site.startProgram(client, [
    'java',
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    // With two cores, Java's client for configs logs in only once.
    '-XX:ActiveProcessorCount=4',
    `-Duser.home=${join(site.logs, client)}`,
    ...(site.tlsClients.has(client) ? tls : []),
    ...args,
  ])
}

function startShop(
  site: ChoreSite,
  client: 'spring' | 'tomcat',
  settings: Readonly<Record<string, string | number>>,
): void {
  const login = { username: client, password: site.secrets[client] }
  const registry = { address: listServers(site, client).replaceAll('https://', ''), login }
  const name = client === 'tomcat' ? 'orders' : 'consumer'
  startJava(site, client, buildSpringArguments(name, registry, settings))
}

export async function startCaller(site: ChoreSite, caller: keyof typeof PORTS): Promise<void> {
  if (caller === 'spring') {
    startShop(site, caller, {
      provider: 'orders',
      'server.port': PORTS.spring,
      'spring.config.import': 'nacos:app.yaml',
      'spring.cloud.nacos.discovery.ip': OPERATOR,
    })
  } else {
    const program = ['-cp', `${NACOS_1.needs}/*`, join(NACOS, 'applications/Caller.java')]
    const login = [listServers(site, caller), caller, site.secrets[caller]]
    startJava(site, caller, [...program, ...login, String(PORTS.nacos1), 'orders', 'app.yaml'])
  }
  await site.waitFor('app', `curl -sS -m 30 ${OPERATOR}:${PORTS[caller]}/ask`, JAVA_START_SECONDS)
}

/** Gives a provider the name for its next start, and returns that name. */
export function renameInstance(site: ChoreSite, provider: Provider): string {
  const name = `${provider}-${site.drawNumber()}`
  site.instances[provider] = name
  const server = `server { listen 8080; return 200 ${name}; }`
  if (provider !== 'tomcat') site.write(provider, 'etc/nginx/conf.d/orders.conf', server)
  return name
}

export async function startTomcat(site: ChoreSite): Promise<void> {
  startShop(site, 'tomcat', {
    greeting: renameInstance(site, 'tomcat'),
    'server.port': 8080,
    'spring.mvc.servlet.load-on-startup': 1,
    'spring.cloud.nacos.discovery.ip': PROVIDERS.tomcat,
    'spring.cloud.nacos.discovery.metadata.version': site.version,
  })
  await site.waitFor('app', `curl -fsS -m 30 ${PROVIDERS.tomcat}:8080/greeting`, JAVA_START_SECONDS)
}

export function startWeb(site: ChoreSite, host: WebHost, version: string = site.version): void {
  const instance = `{ address = ":8080", metadata = { version = "${version}" } }`
  site.write(host, 'etc/cairn/services/nginx.toml', `[service.orders]\ninstances = [${instance}]\n`)
  site.enter(
    host,
    site.manual.quote('services/ordinary-programs', 'systemctl enable --now cairn-register@nginx'),
  )
}

/**
 * Forbids requests to an instance from the DNS callers after `delayMs`, and from the Nacos clients
 * once their own caches have expired too.
 */
export function banAfterCaches(
  { judge }: ChoreSite,
  instance: string,
  dnsCallers: readonly ChoreClient[],
  delayMs = 0,
): Disposable {
  const bans = new DisposableStack()
  bans.use(judge.ban(instance, dnsCallers, delayMs))
  bans.use(judge.ban(instance, ['spring'], delayMs + SPRING_CACHE_MS))
  bans.use(judge.ban(instance, ['nacos1'], delayMs + POLL_MS))
  return bans
}

/**
 * Runs a command that drains a provider, and waits for the clients' own caches. No request may
 * reach the instance until the result is disposed.
 */
export async function drainWith(
  site: ChoreSite,
  provider: Provider,
  command: string,
): Promise<Disposable> {
  site.enter('b', command)
  const bans = banAfterCaches(site, site.instances[provider], ['nginx', 'haproxy', 'plain'])
  await sleep(POLL_MS + WATCH_MS)
  return bans
}

export function drain(site: ChoreSite, provider: Provider): Promise<Disposable> {
  const args = `orders ${PROVIDERS[provider]}:8080 --wait`
  return drainWith(site, provider, site.manual.quote(DRAINS, 'cairn instance drain', args))
}

export async function undrain(site: ChoreSite, provider: Provider): Promise<void> {
  const args = `orders ${PROVIDERS[provider]}:8080`
  site.enter('c', site.manual.quote(DRAINS, 'cairn instance undrain', args))
  await site.judge.expect('orders', site.instances[provider])
}

export async function retireWeb(site: ChoreSite, host: WebHost): Promise<void> {
  const page = 'services/ordinary-programs'
  await drain(site, host)
  site.enter(host, site.manual.quote(page, 'systemctl disable --now cairn-register@nginx'))
  site.enter(host, 'systemctl stop nginx')
  site.enter('b', site.manual.readBlock(page, 'empty.toml', { '10.0.0.11': PROVIDERS[host] }))
}

/** Moves the provider under `cairn-register@` to the spare host. */
export async function replaceProvider(site: ChoreSite): Promise<void> {
  const instance = renameInstance(site, site.spare)
  startWeb(site, site.spare)
  await site.judge.expect('orders', instance)
  await retireWeb(site, site.web)
  site.web = site.spare
}

export function configureUnits(site: ChoreSite): void {
  const isTls = site.tlsClients.has('units')
  const script = site.manual.readBlock('operations/cluster-clients', 'register.env', {
    'YOUR-KEY': site.secrets.units,
    'http:': isTls ? 'https:' : 'http:',
  })
  for (const host of UNIT_HOSTS) site.do(host, script)
  site.do('app', 'systemctl restart cairn-config@app')
}

/** Restarts a client with its present credentials and transport. */
export async function restartClient(site: ChoreSite, client: Client): Promise<void> {
  if (client === 'units') return configureUnits(site)
  if (client === 'tomcat') {
    await drain(site, client)
    await site.stopProgram(client)
    await startTomcat(site)
    return undrain(site, client)
  }
  // A caller that is stopped sends no requests.
  using _ = site.judge.excuse([client])
  await site.stopProgram(client)
  await startCaller(site, client)
  await site.judge.expectRecovery([client])
}
