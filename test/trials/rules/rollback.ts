// `rollback.ts OLD`, as root: stores a rule, and then starts the previous release, which is
// installed below OLD, with that data. The server may refuse to start, if it says why. If it does
// start, it must keep the drained instance out of traffic.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { enterNamespaces } from '../callers/namespaces.ts'
import { Member } from './members.ts'
import { ORDERS, Provider, STOCK } from './provider.ts'

/** The number of times that a server that has started is asked, ten times a second. */
const WATCH_COUNT = 150
/** The time that a cluster gets to notice that all its members have the new release. */
const CONVERSION_MS = 15_000
/** After this time, a member that is not ready must keep drained instances out too. */
const CATCH_UP_MS = 30_000
const INSTANCE_DRAIN = 'instance drain INSTANCE'
const HOST_DRAIN = 'host drain HOST'
const LINES = [INSTANCE_DRAIN, HOST_DRAIN, 'instance set INSTANCE --enabled false']

enterNamespaces([])

/** Starts two providers of each service, and returns the second ones. */
async function startProviders(member: Member): Promise<readonly Provider[]> {
  const providers = [ORDERS, STOCK, ORDERS, STOCK].map((it) => new Provider(it, [member.url]))
  for (const provider of providers) await provider.start()
  return providers.slice(2)
}

async function takeOut(member: Member, line: string, out: readonly Provider[]): Promise<void> {
  for (const { words, ip } of out)
    await member.operate(line.replace('INSTANCE', words).replace('HOST', ip))
}

/** A server that does not answer gives no traffic to anyone, so errors count as empty answers. */
async function expectOut(member: Member, out: readonly Provider[]): Promise<void> {
  for (const { service, ip, words } of out) {
    const answers = [member.lookUp(service), member.list(service)]
    const addresses = (await Promise.all(answers.map((it) => it.catch(() => [])))).flat()
    assert.ok(!addresses.includes(ip), `${member.name} (${member.release}) returns ${words}`)
  }
}

/** Starts the previous release on a stopped member's data, and returns what became of that. */
async function goBack(
  member: Member,
  line: string,
  out: readonly Provider[],
  isBehind: boolean = false,
): Promise<string> {
  const server = await member.launch('previous').catch((error: unknown) => String(error))
  if (typeof server === 'string') {
    assert.match(server, /did not start: \s*\S/, `the server gives no reason: ${server}`)
    return server.trim()
  }
  // In any release, a member answers from its own copy until it has caught up.
  if (isBehind) await member.waitUntilReady(CATCH_UP_MS).catch(() => undefined)
  for (let i = 0; i < WATCH_COUNT; i++) {
    await expectOut(member, out)
    // In the previous release, only a host's drain outlasts a restart of the application.
    if (i === WATCH_COUNT / 2 && line === HOST_DRAIN)
      for (const provider of out) await provider.restart().catch(() => undefined)
    await sleep(100)
  }
  const answers = await Promise.all(out.map(({ service }) => member.list(service).catch(String)))
  const errors = server.log.filter(({ level }) => level === 'error' || level === 'fatal')
  await member.stop()
  if (answers.every((addresses) => Array.isArray(addresses) && addresses.length > 0))
    return 'the server has started, and returns only the other instances'
  assert.ok(errors.length > 0, `the server answers ${JSON.stringify(answers)}, and logs no error`)
  return `the server does not serve, and logs ${JSON.stringify(errors[0])}`
}

async function tryStandalone(line: string): Promise<void> {
  const server = await Member.create('standalone')
  await server.start('previous')
  const out = await startProviders(server)
  await server.stop()
  await server.start('next')
  await takeOut(server, line, out)
  await server.stop()
  console.log(`standalone, after ${line}: ${await goBack(server, line, out)}`)
}

/** A member that was down when the rule was stored has it only in etcd, and not on its own disk. */
async function tryMember(missesRule: boolean): Promise<void> {
  const cluster = await Cluster.start([])
  const a = await Member.create('a', cluster.flagsOf('a'))
  const b = await Member.create('b', cluster.flagsOf('b'))
  const c = await Member.create('c', cluster.flagsOf('c'))
  await Promise.all([a, b, c].map((member) => member.start('next')))
  const out = await startProviders(a)
  await sleep(CONVERSION_MS)
  if (missesRule) await c.stop()
  await takeOut(a, INSTANCE_DRAIN, out)
  for (const member of [b, c]) await eventually(() => expectOut(member, out))
  await c.stop()
  const outcome = await goBack(c, INSTANCE_DRAIN, out, missesRule)
  console.log(`a member that has ${missesRule ? 'missed' : 'seen'} the rule: ${outcome}`)
  for (const member of [a, b]) await expectOut(member, out)
  await Promise.all([a.stop(), b.stop()])
  await cluster[Symbol.asyncDispose]()
}

const trials = [
  ...LINES.map((line) => () => tryStandalone(line)),
  ...[false, true].map((missesRule) => () => tryMember(missesRule)),
]
for (const trial of trials) {
  await trial().catch((error: unknown) => {
    console.log(`FAILED: ${String(error)}`)
    process.exitCode = 1
  })
}
process.exit()
