// The fault `rescue`. The survivor has every acknowledged write when the power fails, so the judges
// need no excuse for lost writes.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { globSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Secondary } from '../e2e/dns/knot.ts'
import { eventually } from '../support/eventually.ts'
import { withBrackets, type Network } from '../support/network.ts'
import { HttpClient } from './clients.ts'
import type { Run } from './history.ts'
import type { Host } from './host.ts'
import { log } from './report.ts'
import type { Fault } from './schedule.ts'
import { addressOf, MEMBERS, SECONDARY } from './site.ts'

const ZONE = 'rescue.test'
/** More than the Raft entries after which etcd takes its first snapshot. */
const AGEING_WRITES = 600
/** Puts the secondary's serial beyond the Unix time, so that the rescue must ask for it. */
const SERIAL_LEAD = 100_000

/** Creates a zone, and starts Knot as its secondary until this process ends. */
export async function startSecondary(run: Run, network: Network): Promise<void> {
  const address = addressOf(run.site, SECONDARY)
  const primaries = run.members.map((name) => addressOf(run.site, MEMBERS[name]))
  network.addOwnAddress(address)
  await send(run, 'a', `POST /cairn/v1/zone?name=${ZONE}`)
  Secondary.knot({ folder: tmpdir(), primaryPort: 53, port: 53, zones: [ZONE] }, address, primaries)
}

/** Kills every program, and follows "The quorum is permanently lost" in the manual. */
export async function rescueCluster(
  run: Run,
  hosts: readonly Host[],
  fault: Fault & { readonly kind: 'rescue' },
): Promise<void> {
  const survivor = hosts.find(({ name }) => name === fault.survivor) ?? assert.fail()
  const others = hosts.filter((host) => host !== survivor)
  const write = (value: string): Promise<void> =>
    send(run, survivor.name, `PUT /cairn/v1/record?name=x.${ZONE}&type=TXT&values=${value}`)
  const secondary = new Resolver({ timeout: 1_000, tries: 1 })
  secondary.setServers([addressOf(run.site, SECONDARY)])

  if (fault.isOld) for (let i = 0; i < AGEING_WRITES; i++) await write(`${i}`)
  const { index } = await eventually(() => readEtcdState(survivor))
  log(run.now(), `the power fails after ${index} Raft entries`)
  // The secondary gets ahead, as if the survivor had missed changes.
  const { serial } = await eventually(() => secondary.resolveSoa(ZONE))
  await survivor.member.run('zone', 'set', ZONE, `--serial=${serial + SERIAL_LEAD}`)
  await eventually(async () =>
    assert.ok((await secondary.resolveSoa(ZONE)).serial >= serial + SERIAL_LEAD),
  )
  await survivor.member.run('zone', 'set', ZONE, `--serial=${serial}`)
  if (fault.isEtcdBehind) await survivor.keepStopped(['etcd'])
  await Promise.all(others.map((host) => host.keepStopped(['server'])))
  await write(`before${fault.start}`)
  await Promise.all(hosts.map((host) => host.keepStopped(['server', 'etcd'])))
  await sleep(fault.end - fault.start)

  await survivor.member.run('cluster', 'rescue', '--discard')
  await survivor.keepStopped([])
  await survivor.member.waitUntilReady()
  const expectTransfer = (value: string): Promise<void> =>
    eventually(async () => assert.deepEqual(await secondary.resolveTxt(`x.${ZONE}`), [[value]]))
  for (const host of others) {
    await host.member.join(survivor.member, '--discard')
    await host.keepStopped([])
    const server = host.member.programs.includes('server') ? host : survivor
    await server.member.waitUntilReady(host.name)
  }
  await expectTransfer(`before${fault.start}`)
  await write(`after${fault.start}`)
  await expectTransfer(`after${fault.start}`)
  await eventually(() => compareHashes(survivor, hosts))
  // Each former etcd has preallocated a third of a host's disk.
  const former = hosts.map(({ member }) => `${member.dataDirectory}/{etcd-,etcd/}replaced-*`)
  for (const path of globSync(former)) rmSync(path, { recursive: true })
}

async function send(run: Run, member: Host['name'], line: string): Promise<void> {
  const client = new HttpClient(run)
  await eventually(async () => {
    const { status, text } = await client.send(member, line)
    assert.equal(status, 200, text)
  }).finally(() => client.close())
}

async function compareHashes(survivor: Host, hosts: readonly Host[]): Promise<void> {
  const { revision } = await readEtcdState(survivor)
  const texts = await Promise.all(hosts.map((host) => askEtcd(host, 'hashkv', `--rev=${revision}`)))
  const hashes = texts.map((text) => numberIn(text, 'hash'))
  assert.equal(new Set(hashes).size, 1, `the etcds have the hashes ${hashes.join()}`)
}

async function readEtcdState(host: Host): Promise<Record<'index' | 'revision', number>> {
  const text = await askEtcd(host, 'status')
  return { index: numberIn(text, 'raftIndex'), revision: numberIn(text, 'revision') }
}

function numberIn(json: string, key: string): number {
  return Number(new RegExp(`"${key}":(\\d+)`).exec(json)?.[1] ?? assert.fail(json))
}

async function askEtcd({ member }: Host, ...args: readonly string[]): Promise<string> {
  const tls = ['--cacert=ca.crt', '--cert=member.crt', '--key=member.key']
  const flags = [`--endpoints=https://${withBrackets(member.address)}:2379`, '-w=json', ...tls]
  const options = { cwd: join(member.dataDirectory, 'cluster'), env: { PATH: process.env['PATH'] } }
  return (await promisify(execFile)('etcdctl', ['endpoint', ...args, ...flags], options)).stdout
}
