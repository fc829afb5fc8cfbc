import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import {
  findInterface,
  formatKeepalivedConfig,
} from '../../../../src/app/cli/cluster/keepalived-config.ts'
import { StoredSockets } from '../../../../src/adapters/dns/stored-sockets.ts'
import { describeHost } from '../../../../src/app/cli/cluster/cluster-host.ts'
import { setFloatingAddress } from '../../../../src/app/cli/cluster/float.ts'
import { chooseRouterId } from '../../../../src/app/cli/cluster/router-id.ts'
import { canResolversSwitch } from '../../../../src/app/server/systemd.ts'
import { ServerPriority } from '../../../../src/app/cli/cluster/server-priority.ts'
import { floatingSocketPath } from '../../../../src/app/cluster/floating-address.ts'
import { FloatingAddress } from '../../../../src/app/server/floating-address.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import { parseToml } from '../../../../src/app/settings/toml.ts'
import {
  floatingPriority,
  SILENT_PRIORITY,
  STOPPING_PRIORITY,
} from '../../../../src/core/problems/floating-address.ts'
import { eventually } from '../../../support/eventually.ts'

const ADDRESS = '192.0.2.53'
const WELL = {
  isStopping: false,
  isReady: true,
  hasMajority: true,
  reachesEtcd: true,
  answersDns: true,
  forwardsWorse: false,
}

function settingsOf(text: string) {
  const file = parseToml('cairn.toml', text)
  if ('what' in file) throw new Error(file.what)
  return resolveSettings({ file, env: {}, flags: [] }, { name: 'a', cores: 1 })
}

test('readiness counts most, and stopping or silent members rank last', () => {
  const ranking = [
    {},
    { forwardsWorse: true },
    { reachesEtcd: false },
    { hasMajority: false },
    { hasMajority: false, reachesEtcd: false },
    { isReady: false },
    { isReady: false, hasMajority: false, reachesEtcd: false },
    { isStopping: true },
    { answersDns: false },
    { answersDns: false, isStopping: true },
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
  let isAnswering = true
  let condition = WELL
  let priority = SILENT_PRIORITY
  dns.on('message', (query, { port, address }) => {
    if (isAnswering) dns.send(query, port, address)
  })
  const reaches = (expected: number) => eventually(() => expect(priority).toBe(expected))
  const start = async () => {
    const log = { event: () => undefined }
    const server = FloatingAddress.create({
      settings,
      log,
      priority: () => floatingPriority(condition),
    })
    onTestFinished(() => server?.[Symbol.dispose]())
    await server?.start({ addresses: ['0.0.0.0'], port: dns.address().port })
    return server
  }
  using _supervisor = new ServerPriority(ADDRESS, floatingSocketPath(settings), (next) => {
    priority = next
  })
  const first = await start()
  expect(first?.isSettled).toBe(false)
  await reaches(floatingPriority(WELL))
  expect(first?.isSettled).toBe(true)
  expect(first?.report()).toEqual({ address: ADDRESS, isHeld: false, hasKeepalived: true })
  isAnswering = false
  await reaches(SILENT_PRIORITY)
  isAnswering = true
  condition = { ...WELL, hasMajority: false }
  await reaches(floatingPriority(condition))
  condition = { ...WELL, isStopping: true }
  await first?.release()
  await reaches(STOPPING_PRIORITY)
  first?.[Symbol.dispose]()
  await reaches(SILENT_PRIORITY)
  condition = WELL
  await start()
  await reaches(floatingPriority(condition))
})

test('addresses that differ in one byte get different router IDs', () => {
  for (const pattern of ['10.N.0.53', '10.0.N.53', '10.0.0.N']) {
    const ids = Array.from({ length: 255 }, (_, n) =>
      chooseRouterId(pattern.replace('N', `${n}`), []),
    )
    expect([new Set(ids).size, Math.min(...ids), Math.max(...ids)]).toEqual([255, 1, 255])
  }
})

test.each([
  ['has a stored ID', { floating: ADDRESS, routerId: 7 }, 7],
  ['has had the address since 0.4.0', { floating: ADDRESS, routerId: 0 }, 53],
  ['is silent', undefined, 53],
  ['has another address', { floating: '192.0.2.54', routerId: 7 }, chooseRouterId(ADDRESS, [])],
])('the router ID suits a member that %s', (_, status, expected) => {
  const floatingRouterId = chooseRouterId(ADDRESS, [{ floating: '', routerId: 0 }, status])
  const config = formatKeepalivedConfig({ floatingAddress: ADDRESS, floatingRouterId }, 'eth0', 'p')
  expect(config).toContain(`virtual_router_id ${expected}\n`)
})

test.each([
  ['10.0.0.1', false],
  [ADDRESS, true],
])(
  'a slow start gives up waiting queries only if the address was set up before (%s)',
  (bound, expected) => {
    const { settings } = settingsOf(`[cluster]\nmembers = ["a=10.0.0.1", "b=10.0.0.2"]
    floating_address = "${ADDRESS}"`)
    const sockets = new StoredSockets(
      [{ fd: -1, name: `dns-0-batch-53-${bound}` }],
      () => undefined,
    )
    expect(canResolversSwitch(settings, sockets)).toBe(expected)
  },
)

test('removing an address that is not set asks for no restart', async () => {
  const lines: string[] = []
  const local = { ...settingsOf(''), file: '/nonexistent/cairn.toml' }
  await setFloatingAddress(
    '',
    describeHost(local, (line) => lines.push(line)),
  )
  expect(lines).toEqual(['The settings already match.'])
})
