/**
 * Makes seeded changes on two members, with every event that can give a serial a second meaning.
 * BIND and Knot get each transfer from a random member, and must end equal to a full transfer.
 * Usage, as root: run.ts [SEED]
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { recordsIn, tool } from '../../e2e/dns/knot.ts'
import { drawEdit } from '../../engine/records/random-edits.ts'
import { eventually } from '../../support/eventually.ts'
import { RELAY, SECONDARIES, startRelay, startSecondaries } from './secondaries.ts'
import { enterNamespaces } from '../../support/network.ts'

enterNamespaces()
// BIND listens only on the addresses of an interface.
execFileSync('ip', ['address', 'replace', `${SECONDARIES.bind}/32`, 'dev', 'lo'])
// This module needs loopback to find its ports.
const { Host, PORTS } = await import('../../e2e/cluster/loopback-host.ts')

const [A, B] = ['127.77.0.1', '127.77.0.2']
const ZONES = ['lan.', '10.in-addr.arpa.']
const CHANGES_PER_EVENT = 200
const seed = Number(process.argv[2] ?? 1)
const [rng, relayRng] = [new SeededRng(seed), new SeededRng(~seed)]
let members = [A, B]
let changeCount = 0

function zoneText(apex: string, serial: number, mark: string): string {
  const soa = `@ SOA ns.test. admin.test. ${serial} 1 1 1w 5`
  return `$ORIGIN ${apex}\n$TTL 60\n${soa}\n@ NS ns.test.\n${mark} TXT x\n`
}

async function transfer(address: string, zone: string): Promise<readonly string[]> {
  const server = [`@${address}`, '-p', String(PORTS.dns), '-b', RELAY]
  return recordsIn((await tool('kdig', [...server, 'AXFR', zone])).toLowerCase())
}

async function readSerial(): Promise<number> {
  const soa = (await transfer(A, 'lan.')).find((record) => record.includes(' soa '))
  return Number(soa?.split(' ')[6])
}

async function compare(zones: readonly string[]): Promise<void> {
  for (const zone of zones) {
    await eventually(async () => {
      const expected = await transfer(A, zone)
      assert(expected.length >= 3)
      for (const address of Object.values(SECONDARIES))
        assert.deepEqual(await transfer(address, zone), expected)
    })
  }
}

/** Edits that the rules forbid, or that change nothing, do not count. */
async function change(): Promise<void> {
  const goal = changeCount + CHANGES_PER_EVENT
  for (let tries = 0; changeCount < goal; tries++) {
    assert(tries < 20 * CHANGES_PER_EVENT, 'the cluster accepts no changes')
    const { action, name, type, value, ttl, isReverse } = drawEdit(rng)
    const query = new URLSearchParams({ name, type })
    const fields = { values: value, ttl, ...(isReverse && { reverse: true }) }
    if (action !== 'delete')
      for (const [key, each] of Object.entries(fields)) query.set(key, String(each))
    const member = members[rng.u32() % members.length] ?? A
    const response = await fetch(
      `http://${member}:${PORTS.http}/cairn/v1/record?${query.toString()}`,
      {
        method: { add: 'POST', set: 'PUT', delete: 'DELETE' }[action],
      },
    )
    if ((await response.text()).includes('"changes":[{')) changeCount++
    if (response.status >= 500) await sleep(100)
  }
}

await using a = new Host(A)
await using b = new Host(B)
await using stack = new AsyncDisposableStack()
const listed = Object.values(SECONDARIES).map((address) => `${address}:${PORTS.dns}`)
for (const host of [a, b]) {
  mkdirSync(host.pathOf('zones'), { recursive: true })
  writeFileSync(
    host.pathOf('conf.d/own.toml'),
    `[cluster]\ncert_lifetime = "1h"\n[dns]\nsecondaries = ${JSON.stringify(listed)}
    transfer_allow = ["${RELAY}/32"]\ntransfers_per_second = 1000
    zones_dir = "${host.pathOf('zones')}"\n`,
  )
}
await a.do(`cluster init a=${A}`)
a.startEtcd()
await a.start()
await b.do(await a.invite('b'))
b.startEtcd()
let second = await b.start()
await second.logged('etcd_member_promoted')

async function importZone(apex: string, serial: number, mark: string): Promise<void> {
  writeFileSync(a.pathOf('import.zone'), zoneText(apex, serial, mark))
  await eventually(() => a.do('record import import.zone --wait'))
}

for (const apex of ZONES) await importZone(apex, 1_000, 'first')
startRelay(PORTS.dns, () => members[relayRng.u32() % members.length] ?? A)
// The former primary was ahead in one zone, and had the same serial in the other.
const copies = new Map(ZONES.map((apex, i) => [apex, zoneText(apex, 1_020 - 20 * i, 'foreign')]))
const logs = startSecondaries(a.pathOf(''), PORTS.dns, copies, stack)

const EVENTS: Record<string, () => Promise<unknown>> = {
  'another primary': () =>
    eventually(async () => {
      for (const address of Object.values(SECONDARIES))
        assert.match(String(await transfer(address, 'lan.')), /foreign/)
    }),
  'a backup': () => a.do('backup saved'),
  'a child zone': () => a.do('zone add lab.lan --accept lab.lan'),
  'a restart': async () => {
    members = [A]
    await second.stop()
    await change()
    second = await b.start()
    members = [A, B]
  },
  'the end of the child zone': () => a.do('zone delete lab.lan --keep-records --yes'),
  'a restore': () => a.do('restore saved --yes'),
  'a lower serial': async () => {
    await a.do(`zone set lan --serial ${(await readSerial()) - 20}`)
    await a.do('record add lowered.lan TXT x')
  },
  'a zone that is created again': async () => {
    const serial = await readSerial()
    await a.do('zone delete lan --delete-records --yes --accept-all')
    await importZone('lan.', serial - 20, 'again')
  },
  'a zone file': async () => {
    const text = zoneText('lan.', 1 + (await readSerial()), 'file')
    const files = [a, b].map((host) => host.pathOf('zones/lan.zone'))
    for (const file of files) writeFileSync(file, text)
    await eventually(async () => {
      for (const address of members) assert.match(String(await transfer(address, 'lan.')), /file/)
    })
    await sleep(2_000)
    for (const file of files) rmSync(file)
    await eventually(async () => assert.match(String(await transfer(A, 'lan.')), /again/))
  },
  'a rescue': async () => {
    members = [A]
    await Promise.all([second[Symbol.asyncDispose](), a.killEtcd(), b.killEtcd()])
    await eventually(() => a.do('cluster rescue --discard'))
    a.startEtcd()
  },
}
for (const [name, happen] of Object.entries(EVENTS)) {
  await happen()
  await change()
  await compare(ZONES)
  console.log(`equal after ${name} and ${changeCount} changes`)
}
// A secondary that notices a wrong difference repairs itself with a full transfer.
assert.doesNotMatch(logs.bind + logs.knot, /not exact|failed to apply|no such record|exists in/)
const metrics = await (await fetch(`http://${A}:${PORTS.http}/metrics`)).text()
const count = (result: string): number =>
  Number(new RegExp(`"ixfr".*"${result}"} (\\d+)`).exec(metrics)?.[1])
console.log(`one member sent ${count('delta')} differences and ${count('full')} whole zones`)
assert(count('delta') > count('full'))
