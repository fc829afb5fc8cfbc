import assert from 'node:assert/strict'
import { openAsBlob, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import type { Application, RegistryEndpoint } from './applications/application.ts'
import { SPRING, startSpring, waitForConsumer } from './applications/spring.ts'
import { TrafficSource, leave } from './applications/traffic.ts'
import { fetchPackages } from './client.ts'
import { logStep } from './log-step.ts'
import { bridgeTo, endpointAt, requestRegistry } from './remote.ts'

/**
 * `round-trip.ts PORT` follows the migration guides under traffic: a Spring provider and its
 * consumer move from the Nacos 3 on 127.0.0.1 to Cairn, the migration is finished, and both return.
 */
const port = Number(process.argv[2])
if (!(port > 0)) throw new Error('usage: round-trip.ts PORT')
const NACOS_URL = `http://127.0.0.1:${port}`
const FOLLOW_CONFIGS = 'configs = "follow"\n'

interface Running {
  readonly process: Application
  readonly port: number
}

/** One provider and one consumer. Each is replaced by a process that uses the other registry. */
class Shop implements Disposable {
  readonly callers: TrafficSource[] = []
  readonly #started = new DisposableStack()
  #provider: Running | undefined
  #consumer: Running | undefined
  #greeting = ''

  async publish(registry: RegistryEndpoint, greeting: string): Promise<void> {
    const config = { group: 'DEFAULT_GROUP', dataId: 'provider.properties', type: 'properties' }
    const form = { ...config, content: `greeting=${greeting}` }
    assert.ok((await requestRegistry(registry, 'POST', 'cs/configs', form)).ok)
    this.#greeting = greeting
    if (this.#consumer !== undefined) await waitForConsumer(this.#consumer.port, 'ask', greeting)
  }

  /** Checks that the provider has the last published config. */
  async checkConfig(): Promise<void> {
    const response = await fetch(`http://127.0.0.1:${this.#provider?.port}/greeting`)
    assert.equal(await response.text(), this.#greeting)
  }

  async moveProvider(registry: RegistryEndpoint): Promise<void> {
    const old = this.#provider
    this.#provider = await this.#start('provider', registry)
    await this.checkConfig()
    if (this.#consumer !== undefined) await waitForConsumer(this.#consumer.port, 'providers', '2')
    if (old !== undefined) await leave(old.process, old.port)
  }

  async moveConsumer(registry: RegistryEndpoint): Promise<void> {
    const old = this.#consumer
    this.#consumer = await this.#start('consumer', registry)
    this.callers.at(-1)?.[Symbol.dispose]()
    const url = `http://127.0.0.1:${this.#consumer.port}/ask`
    this.callers.push(
      this.#started.use(new TrafficSource(`the consumer of ${registry.address}`, url)),
    )
    if (old !== undefined) await leave(old.process, old.port)
  }

  [Symbol.dispose](): void {
    this.#started.dispose()
  }

  async #start(name: string, registry: RegistryEndpoint): Promise<Running> {
    const own = await freePort()
    const process = this.#started.use(startSpring(name, registry, makeDirectory(), own))
    await process.waitForLine('registered')
    logStep(`a ${name} has started against ${registry.address}`)
    return { process, port: own }
  }
}

/** Imports an archive as the Nacos console does, overwriting existing configs. */
async function importIntoNacos(archive: string): Promise<void> {
  const body = new FormData()
  body.set('file', await openAsBlob(archive), 'configs.zip')
  const url = `${NACOS_URL}/nacos/v3/admin/cs/config/import?namespaceId=public&policy=OVERWRITE`
  assert.match(await (await fetch(url, { method: 'POST', body })).text(), /"succCount":1/)
}

async function main(): Promise<void> {
  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  const archive = join(folder, 'configs.zip')
  const section = `${bridgeTo(NACOS_URL, folder)}persistent = "follow"\n`
  writeFileSync(file, '')
  const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`]
  await using cairn = await TestServer.start({ flags }, folder)
  const run = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCairn([...args, '--server', cairn.url])
    assert.equal(code, 0, stdout + stderr)
    return stdout
  }
  const awaitStatus = (expected: RegExp): Promise<void> =>
    eventually(async () => assert.match(await run('bridge', 'status'), expected))
  const reload = (settings: string, expected: RegExp): Promise<void> => {
    writeFileSync(file, settings)
    cairn.signal('SIGHUP')
    return awaitStatus(expected)
  }
  const nacos = endpointAt(port)
  const local = { address: `127.0.0.1:${cairn.http}` }
  using shop = new Shop()
  await shop.publish(nacos, 'before')
  await shop.moveProvider(nacos)
  await shop.moveConsumer(nacos)

  await reload(section + FOLLOW_CONFIGS, /connected +2 +2 +0 +1/)
  await run('import', 'nacos', '--url', NACOS_URL)
  await shop.moveProvider(local)
  await shop.publish(nacos, 'during')
  await shop.moveConsumer(local)

  await awaitStatus(/no subscribers left/)
  await reload(section, /connected +0 +0 +2 +0/)
  await run('import', 'nacos', '--url', NACOS_URL)
  await reload('', /^(?![^]*old)/)
  await shop.publish(local, 'after')
  logStep('the migration is finished, and a config has been edited in Cairn')

  await run('config', 'export', archive)
  await importIntoNacos(archive)
  await reload(section + FOLLOW_CONFIGS, /connected +0 +0 +2 +1/)
  await shop.moveConsumer(nacos)
  await shop.checkConfig()
  await shop.moveProvider(nacos)
  await awaitStatus(/connected +2 +2 +0 +1/)
  await cairn.stop()
  await shop.publish(nacos, 'back')
  for (const { shown } of shop.callers) logStep(shown)
  assert.ok(shop.callers.every(({ hasFailed }) => !hasFailed))
}

fetchPackages(SPRING)
await main()
process.exit(0)
