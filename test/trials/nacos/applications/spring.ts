import { readFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { eventually, makeDirectory, type TestServer } from '../../../support/server.ts'
import { LOGIN, Operator, startSecured } from '../operator.ts'
import type { ApplicationCheck } from './list.ts'
import { inDns, ms } from './times.ts'
import { Application, APPLICATION_TIMEOUT_MS, type RegistryEndpoint } from './application.ts'
import { CACHE, shell } from '../clients/list.ts'

export const SPRING_JARS: string = `${CACHE}spring-2025.0`
/** The checksum in the name makes a changed source compile again. */
const CLASSES = `${SPRING_JARS}/classes-${crc32(readFileSync(new URL('Shop.java', import.meta.url)))}`
const ROLE = 'client@public'
export const SPRING_CACHE_MS = 2_000

export const SPRING: ApplicationCheck = {
  name: 'Spring Cloud Alibaba 2025.0.0.0 (Spring Boot 3.5.16)',
  prepare: shell(
    `cd ../applications
    mvn -B -q -f spring.pom.xml dependency:copy-dependencies -DoutputDirectory='${SPRING_JARS}'
    javac -parameters -proc:none -d '${CLASSES}' -cp '${SPRING_JARS}/*' Shop.java`,
  ),
  needs: `${CLASSES}/shop`,
  check: trySpring,
}

/** Returns the arguments of `java` for a standard Spring application, with further settings. */
export function buildSpringArguments(
  name: string,
  { address, login }: RegistryEndpoint,
  overrides: Readonly<Record<string, string | number>>,
): readonly string[] {
  const settings = {
    'spring.application.name': name,
    'spring.cloud.nacos.server-addr': address,
    'spring.config.import': `optional:nacos:${name}.properties`,
    'spring.cloud.nacos.discovery.ip': '127.0.0.1',
    // Else callers go on calling a provider that has left, for 35 s.
    'spring.cloud.loadbalancer.cache.ttl': `${SPRING_CACHE_MS}ms`,
    ...overrides,
  }
  const flags = [
    ...Object.entries(settings).map(([key, value]) => `--${key}=${value}`),
    ...Object.entries(login ?? {}).map(([key, text]) => `--spring.cloud.nacos.${key}=${text}`),
  ]
  return ['-cp', `${CLASSES}:${SPRING_JARS}/*`, 'shop.Shop', ...flags]
}

/** Starts a standard Spring application, configured with the registry address and its own. */
export function startSpring(
  name: string,
  registry: RegistryEndpoint,
  folder: string,
  port: number = 0,
): Application {
  const args = buildSpringArguments(name, registry, { 'server.port': port })
  return new Application(['java', ...args], folder)
}

function start(name: string, { http }: TestServer, folder: string): Application {
  return startSpring(name, { address: `127.0.0.1:${http}`, login: LOGIN }, folder)
}

/** Waits until the consumer returns the expected text, and returns the time. */
export async function waitForConsumer(port: number, path: string, wanted: string): Promise<number> {
  return eventually(async () => {
    const body = await (await fetch(`http://127.0.0.1:${port}/${path}`)).text()
    if (body !== wanted) throw new Error(`${path} is ${body}, expected ${wanted}`)
    return performance.now()
  }, APPLICATION_TIMEOUT_MS)
}

async function publish(server: TestServer, greeting: string): Promise<number> {
  const config = { group: 'DEFAULT_GROUP', dataId: 'provider.properties', type: 'properties' }
  const form = { ...config, content: `greeting=${greeting}` }
  await new Operator(server).do('POST', '/nacos/v1/cs/configs', form)
  return performance.now()
}

/** Two providers and a consumer, which finds them by their name. */
async function trySpring(): Promise<readonly string[]> {
  await using first = await startSecured({}, ROLE)
  const folder = makeDirectory()
  using provider = start('provider', first, folder)
  const found = await inDns(first, 'provider', 1, APPLICATION_TIMEOUT_MS)
  const registered = await provider.waitForLine('registered')
  using consumer = start('consumer', first, folder)
  await consumer.waitForLine('registered')
  const [port = 0] = (await inDns(first, 'consumer', 1)).ports
  await waitForConsumer(port, 'ask', 'none')
  const published = await publish(first, 'hello')
  const refreshed = await waitForConsumer(port, 'ask', 'hello')
  const shown = [
    `in DNS ${ms(registered, found.at)} after it registered`,
    `a published value is in use after ${ms(published, refreshed)}`,
  ]

  using another = start('provider', first, folder)
  await another.waitForLine('registered')
  await waitForConsumer(port, 'providers', '2')
  const killed = performance.now()
  another.stop('SIGKILL')
  const [left, seen] = await Promise.all([
    inDns(first, 'provider', 1),
    waitForConsumer(port, 'providers', '1'),
  ])
  shown.push(
    `killed: removed from DNS after ${ms(killed, left.at)}, from the consumer after ${ms(killed, seen)}`,
  )

  // The new server starts empty and gets all its state from the clients.
  await first.stop('SIGKILL')
  await using again = await startSecured({ flags: [`--http.port=${first.http}`] }, ROLE)
  const started = performance.now()
  const back = await Promise.all([inDns(again, 'provider', 1), inDns(again, 'consumer', 1)])
  shown.push(
    `registered ${ms(started, Math.max(...back.map(({ at }) => at)))} after a new server was started`,
  )
  const changed = await publish(again, 'again')
  shown.push(
    `and a value is in use after ${ms(changed, await waitForConsumer(port, 'ask', 'again'))}`,
  )

  const stopped = performance.now()
  provider.stop('SIGTERM')
  const gone = await Promise.all([
    inDns(again, 'provider', 0),
    waitForConsumer(port, 'providers', '0'),
  ])
  shown.push(
    `stopped: removed from DNS after ${ms(stopped, gone[0].at)}, from the consumer after ${ms(stopped, gone[1])}`,
  )
  return shown
}
