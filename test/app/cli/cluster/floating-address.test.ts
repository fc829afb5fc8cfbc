import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { findInterface } from '../../../../src/app/cli/cluster/keepalived-config.ts'
import { ServerPriority } from '../../../../src/app/cli/cluster/server-priority.ts'
import { floatingSocketPath } from '../../../../src/app/cluster/floating-address.ts'
import { FloatingAddress } from '../../../../src/app/server/floating-address.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import { parseToml } from '../../../../src/app/settings/toml.ts'
import {
  floatingPriority,
  SILENT_PRIORITY,
  STOPPING_PRIORITY,
} from '../../../../src/core/cluster/floating-address.ts'
import { eventually } from '../../../support/eventually.ts'

const ADDRESS = '192.0.2.53'
const WELL = { isStopping: false, isReady: true, hasMajority: true, reachesEtcd: true }

function settingsOf(text: string) {
  const file = parseToml('cairn.toml', text)
  if ('what' in file) throw new Error(file.what)
  return resolveSettings({ file, env: {}, flags: [] }, { name: 'a', cores: 1 })
}

test('readiness counts most, and stopping or silent members rank last', () => {
  const ranking = [
    {},
    { reachesEtcd: false },
    { hasMajority: false },
    { hasMajority: false, reachesEtcd: false },
    { isReady: false },
    { isReady: false, hasMajority: false, reachesEtcd: false },
    { isStopping: true },
  ].map((change) => floatingPriority({ ...WELL, ...change }))
  const priorities = [255, ...ranking, SILENT_PRIORITY, 0]
  expect([...new Set(priorities)].toSorted((a, b) => b - a)).toEqual(priorities)
})

test.each([
  '0.0.0.0',
  '127.0.0.2',
  '224.0.0.18',
  '::',
  '::1',
  'fe80::1',
  '10.0.0.53/24',
  'dns.test',
])('%s is no floating address', (address) => {
  const { mistakes } = settingsOf(`[cluster]\nfloating_address = "${address}"`)
  expect(mistakes[0]?.what).toContain('such as 10.0.0.53')
})

test("the floating address is not the member's own", () => {
  const { mistakes } = settingsOf(
    '[cluster]\nmembers = ["a=10.0.0.1"]\nfloating_address = "10.0.0.1"',
  )
  expect(mistakes[0]?.what).toContain('own address')
})

const on = (...cidrs: readonly string[]) =>
  cidrs.map((cidr) => ({ cidr, address: cidr.replace(/\/.*/, '') }))

test('the interface is the one with the narrowest subnet around the address', () => {
  const interfaces = {
    eth0: on('10.9.0.1/8', 'fd00::1/64'),
    'eth1:1': on('10.0.0.1/24'),
    // A killed keepalived has left the address behind.
    eth2: on('10.0.0.53/32'),
  }
  expect(findInterface('10.0.0.53', interfaces)).toBe('eth1')
  expect(findInterface('10.0.1.53', interfaces)).toBe('eth0')
  expect(findInterface('fd00::53', interfaces)).toBe('eth0')
  expect(() => findInterface('10.0.0.1', interfaces)).toThrow('own address')
  expect(() => findInterface(ADDRESS, interfaces)).toThrow('no network of this host')
})

test("the supervisor applies the server's priority only while DNS answers", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'cairn-floating-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  const { settings } = settingsOf(`[server]\ndata_dir = "${dataDir}"
    [cluster]\netcd = ["http://127.0.0.1:2379"]\nfloating_address = "${ADDRESS}"`)
  await using dns = createSocket('udp4').bind(0, '127.0.0.1')
  await once(dns, 'listening')
  let [isAnswering, condition, priority] = [true, WELL, SILENT_PRIORITY]
  dns.on('message', (query, { port, address }) => {
    if (isAnswering) dns.send(query, port, address)
  })
  const reaches = (expected: number) => eventually(() => expect(priority).toBe(expected))
  const start = async () => {
    const log = { event: () => undefined }
    const server = FloatingAddress.create({ settings, log, condition: () => condition })
    onTestFinished(() => server?.[Symbol.dispose]())
    await server?.start({ addresses: ['0.0.0.0'], port: dns.address().port })
    return server
  }
  using _supervisor = new ServerPriority(ADDRESS, floatingSocketPath(settings), (next) => {
    priority = next
  })
  const first = await start()
  await reaches(floatingPriority(WELL))
  expect(first?.report()).toEqual({ address: ADDRESS, isHeld: false, hasKeepalived: true })
  isAnswering = false
  await reaches(SILENT_PRIORITY)
  isAnswering = true
  condition = { ...WELL, hasMajority: false }
  await reaches(floatingPriority(condition))
  await first?.release()
  await reaches(STOPPING_PRIORITY)
  first?.[Symbol.dispose]()
  await reaches(SILENT_PRIORITY)
  await start()
  await reaches(floatingPriority(condition))
})
