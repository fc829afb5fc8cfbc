// A Java 1.x provider that subscribes to its own service, and so reads its own computed weight.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import { Application } from '../nacos/applications/application.ts'
import { inDns } from '../nacos/applications/times.ts'
import { CACHE, shell, type Packages } from '../nacos/clients/list.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { SECOND } from './site.ts'

const SOURCE = join(import.meta.dirname, 'Provider.java')
const JARS = `${CACHE}spring-2021.0`
const CLASSES = `${JARS}/classes-${crc32(readFileSync(SOURCE))}`

export const SELF_SUBSCRIBER: Packages & { readonly name: string } = {
  name: 'Spring 2021.0 provider',
  // Spring Boot 2.6 cannot read the class files of Java 25.
  prepare: shell(
    `cd ../../callers
    mvn -B -q -f spring-2021.pom.xml dependency:copy-dependencies -DoutputDirectory='${JARS}'
    javac --release 17 -proc:none -d '${CLASSES}' -cp '${JARS}/*' Provider.java`,
  ),
  needs: CLASSES,
}

const PORT = 8_081
const WEIGHT = 2
/** Each change comes before the next heartbeat is due, for longer than the instance's lease. */
const CHANGES = { count: 20, intervalMs: 2_000 }
const LONG_LEASE = 'preserved.heart.beat.timeout=900000,preserved.ip.delete.timeout=900000'

/** Checks that the provider stays in DNS and keeps its weight during a canary release. */
export async function trySelfSubscriber(folder: string): Promise<string> {
  await using server = await TestServer.start({}, folder)
  const call = async (method: string, route: string, query = ''): Promise<string> => {
    const url = `${server.url}/nacos/v1/ns/${route}?serviceName=stock&${query}`
    const response = await fetch(url, { method })
    const body = await response.text()
    assert.ok(response.ok, body)
    return body
  }
  await call('POST', 'instance', `ip=10.9.1.1&port=80&metadata=${LONG_LEASE},track=canary`)
  // The canary has the largest weight, so every other instance changes the provider's weight.
  const split = ['service', 'set', 'stock', 'split=track=canary:60', '--accept-all']
  assert.equal((await runCairn([...split, '--server', server.url])).code, 0)
  using provider = startProvider(server, folder)
  await provider.waitForLine('started')
  await inDns(server, 'stock', 2)
  await eventually(async () => assert.match(await call('GET', 'service/subscribers'), /Java.*v1\./))

  using dns = new DnsClient(server.dns)
  for (let i = 0; i < CHANGES.count; i++) {
    const neighbour = `ip=10.9.1.2&port=80&metadata=${LONG_LEASE}`
    await call(i % 2 === 0 ? 'POST' : 'DELETE', 'instance', neighbour)
    await sleep(CHANGES.intervalMs)
    const { answers = [] } = await dns.query('stock.nacos', 'SRV')
    const isReturned = answers.some((one) => one.type === 'SRV' && one.data.port === PORT)
    assert.ok(isReturned, `the provider left DNS after ${i + 1} changes`)
  }

  // As after an expiry, the next heartbeat makes the client register again.
  const own = `ip=${SECOND}&port=${PORT}`
  await call('DELETE', 'instance', own)
  const instance = await eventually(() => call('GET', 'instance', own))
  assert.ok(instance.includes(`"weight":${WEIGHT}.0,`), instance)
  return `in DNS during ${CHANGES.count} changes, and back with the weight ${WEIGHT}`
}

/** The registered address is neither the source of the requests nor the client's `clientIP`. */
function startProvider({ http }: TestServer, folder: string): Application {
  const flags = [
    '--spring.application.name=stock',
    `--server.port=${PORT}`,
    `--spring.cloud.nacos.server-addr=127.0.0.1:${http}`,
    `--spring.cloud.nacos.discovery.ip=${SECOND}`,
    `--spring.cloud.nacos.discovery.weight=${WEIGHT}`,
  ]
  const classPath = `${CLASSES}:${JARS}/*`
  return new Application(['java', '-cp', classPath, 'stock.Provider', ...flags], folder)
}
