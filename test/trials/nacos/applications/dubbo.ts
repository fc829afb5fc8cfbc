import { eventually, makeDirectory, type TestServer } from '../../../support/server.ts'
import { LOGIN, Operator, startSecured } from '../operator.ts'
import { CACHE, shell } from '../clients/list.ts'
import { Application, APPLICATION_TIMEOUT_MS, type RegistryEndpoint } from './application.ts'
import type { ApplicationCheck } from './list.ts'
import { inDns, ms } from './times.ts'

export const DUBBO_JARS: string = `${CACHE}dubbo-3.3.7`
/** The line that a consumer prints after a successful call. */
export const HELLO: string = 'hello Dubbo'
const ROLE = 'client@public'
/** The permissions of the role `dubbo` in docs/operations/authentication.md. */
const RESOURCES = ['mapping:config/*', 'dubbo:config/*:provider:*', 'dubbo:config/*:consumer:*']

/** A provider and a consumer, whose registry is `nacos://` and the address of the server. */
export const DUBBO: ApplicationCheck = {
  name: 'Dubbo 3.3.7',
  prepare: shell(
    `cd ../applications
    mvn -B -q -f dubbo.pom.xml dependency:copy-dependencies -DoutputDirectory='${DUBBO_JARS}'
    javac -proc:none -d '${DUBBO_JARS}/classes' -cp '${DUBBO_JARS}/*' Greeter.java`,
  ),
  needs: `${DUBBO_JARS}/classes`,
  check: () => tryDubbo([]),
}

/** Registers no interfaces, so the consumer depends on the mapping that the provider publishes. */
export const DUBBO_BY_INSTANCE: ApplicationCheck = {
  ...DUBBO,
  name: `${DUBBO.name}, register-mode=instance`,
  check: () => tryDubbo(['application.register-mode=instance']),
}

/**
 * Starts a Dubbo application. `settings` are Dubbo properties such as
 * `application.register-mode=instance`.
 */
export function startDubbo(
  name: string,
  { address, login }: RegistryEndpoint,
  folder: string,
  settings: readonly string[] = [],
): Application {
  const user = login === undefined ? '' : `${login.username}:${login.password}@`
  const options = settings.map((setting) => `-Ddubbo.${setting}`)
  const program = [
    'java',
    ...options,
    '-cp',
    `${DUBBO_JARS}/classes:${DUBBO_JARS}/*`,
    'shop.Greeter',
  ]
  return new Application([...program, name, user + address], folder)
}

async function startServer(flags: readonly string[]): Promise<TestServer> {
  const server = await startSecured({ flags }, ROLE)
  const operator = new Operator(server)
  for (const resource of RESOURCES) {
    const permission = { role: 'dubbo', resource: `public:${resource}`, action: 'rw' }
    await operator.do('POST', '/cairn/v1/roles/rights', permission)
  }
  await operator.do('POST', '/cairn/v1/roles/users', { username: LOGIN.username, role: 'dubbo' })
  return server
}

async function tryDubbo(settings: readonly string[]): Promise<readonly string[]> {
  await using first = await startServer([])
  const folder = makeDirectory()
  const start = (name: string, { http }: TestServer): Application =>
    startDubbo(name, { address: `127.0.0.1:${http}`, login: LOGIN }, folder, settings)
  using provider = start('greeter', first)
  const found = await inDns(first, 'greeter', 1, APPLICATION_TIMEOUT_MS)
  const registered = await provider.waitForLine('registered')
  using consumer = start('consumer', first)
  await consumer.waitForLine(HELLO)
  const shown = [`in DNS ${ms(registered, found.at)} after it registered; its consumer calls it`]

  // The new server starts empty and gets all its state from the clients.
  await first.stop('SIGKILL')
  await using again = await startServer([`--http.port=${first.http}`])
  const started = performance.now()
  const back = await inDns(again, 'greeter', 1)
  shown.push(`registered ${ms(started, back.at)} after a new server was started`)

  const stopped = performance.now()
  provider.stop('SIGTERM')
  const gone = await inDns(again, 'greeter', 0)
  shown.push(`stopped: removed from DNS after ${ms(stopped, gone.at)}`)
  using another = start('greeter', again)
  const there = await another.waitForLine('registered')
  const called = await eventually(async () => {
    const at = await consumer.waitForLine(HELLO)
    if (at < stopped) throw new Error('the consumer has not called the new provider')
    return at
  }, 60_000)
  shown.push(`the consumer calls a new provider ${ms(there, called)} after it registered`)
  return shown
}
