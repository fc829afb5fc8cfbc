// `upgrade.ts OLD`, as root: upgrades a cluster of the previous release, which is installed below
// OLD, one member at a time. Real Nacos clients call a service with a canary at 0% all the while.
// No request may fail, and no caller may reach the canary.
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { CALLERS, DELAY_MS, PACKAGES } from './list.ts'
import { enterNamespaces } from './namespaces.ts'
import { CallerSite, FIRST, SECOND, SERVER_FLAGS } from './site.ts'

/** After failed polls, Java 1.x waits up to a minute before it polls and subscribes again. */
const RECOVERY_MS = 60_000

const old = join(process.argv[2] ?? '', 'usr/lib/cairn/cairn')
const folder = enterNamespaces(PACKAGES)
const callers = CALLERS.filter(({ name }) => /^(?:Java|Go|Python|Node)/.test(name))
const cluster = await Cluster.start([])
/** The members that run. The callers know only `a`. */
const members = new Map<string, TestServer>()

async function startMember(name: string, command?: string, home?: string): Promise<TestServer> {
  const flags = [...cluster.flagsOf(name), ...(name === 'a' ? SERVER_FLAGS : ['--health.checks'])]
  const server = await TestServer.start({ command, flags, hasGrace: true }, home)
  await operate(server, `health --wait 90 --dns.port=${server.dns}`, command)
  members.set(name, server)
  return server
}

async function operate(server: TestServer, line: string, command?: string): Promise<void> {
  const { code, stderr } = await runCairn([...line.split(' '), '--server', server.url], { command })
  assert.equal(code, 0, stderr)
}

async function upgrade(name: string): Promise<void> {
  const server = members.get(name)
  members.delete(name)
  await server?.stop()
  await startMember(name, undefined, server?.folder)
  console.log(`member ${name} is upgraded`)
}

/** Throws unless a member has a usable instance both for DNS and for Nacos clients. */
async function askMember(server: TestServer): Promise<void> {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${server.dns}`])
  assert.deepEqual(await resolver.resolve4('orders.nacos'), [FIRST])
  const response = await fetch(`${server.url}/nacos/v1/ns/instance/list?serviceName=orders`)
  assert.match(await response.text(), /"healthy":true,"enabled":true/)
  // Nobody has changed a setting.
  const state = await fetch(`${server.url}/cairn/v1/cluster`)
  assert.doesNotMatch(await state.text(), /setting_differs/)
}

async function expectProviders(expected: readonly string[]): Promise<void> {
  for (const caller of callers) {
    const reached = new Set<string>()
    for (let i = 0; i < 100; i++) reached.add(await site.call(caller))
    assert.deepEqual([...reached].toSorted(), expected, caller.name)
  }
}

const [first] = await Promise.all(['a', 'b', 'c'].map((name) => startMember(name, old)))
assert.ok(first)
const site = await CallerSite.start(callers, folder, first)
await operate(first, `instance set orders ${SECOND}:8080 --metadata track=canary`, old)
await operate(first, 'service set orders split=track=canary:0', old)
await sleep(DELAY_MS)

const over = new AbortController()
const failures: string[] = []
let requests = 0
async function repeat(name: string, request: () => Promise<unknown>): Promise<void> {
  for (; !over.signal.aborted; requests++) {
    await request().catch((error: unknown) => failures.push(`${name}: ${String(error)}`))
    await sleep(50)
  }
}
const load = Promise.all([
  ...callers.map((caller) => repeat(caller.name, () => site.call(caller))),
  ...['a', 'b', 'c'].map((name) =>
    repeat(`member ${name}`, async () => {
      const server = members.get(name)
      await (server && askMember(server))?.catch((error: unknown) => {
        // The member may have begun to stop during the request.
        if (members.get(name) === server) throw error
      })
    }),
  ),
])

await upgrade('b')
await upgrade('a')
await sleep(RECOVERY_MS)
await expectProviders([FIRST])
await upgrade('c')
await sleep(DELAY_MS)
await expectProviders([FIRST])
over.abort()
await load
console.log(`${failures.length} of ${requests} requests failed`)
assert.deepEqual(failures.slice(0, 10), [])
process.exit()
