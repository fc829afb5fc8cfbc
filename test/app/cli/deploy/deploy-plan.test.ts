import { expect, test } from 'vitest'
import { addressFaults } from '../../../../src/app/cli/deploy/cluster.ts'
import type { DeployJob } from '../../../../src/app/cli/deploy/rollout.ts'
import { floatingFaults, needsKeepalived } from '../../../../src/app/cli/deploy/floating-address.ts'
import { parseHostInfo, type RemoteHostInfo } from '../../../../src/app/cli/deploy/host-facts.ts'
import {
  actionFor,
  preflightProblems,
  type DeployGoal,
} from '../../../../src/app/cli/deploy/plan.ts'
import { parseDeployCommand } from '../../../../src/app/cli/deploy/usage.ts'

const NOW = 1_800_000_000

const BARE = `system=Debian GNU/Linux 12 (bookworm)
machine=x86_64
libc=glibc 2.36
clock=${NOW}
free_mb=4000
data_mb=4000
addresses=10.0.0.1 fd00::1 
systemd=yes
service=inactive
enabled=
socket=tcp 00000000:0016
socket=udp 3500007F:0035
socket=tcp 00000000000000000000000000000000:0016
end
`

const DESIRED: DeployGoal = {
  version: '0.2.0 bbbb',
  isBack: false,
  isCluster: false,
  now: NOW,
  machines: ['x86_64'],
  sockets: [
    { kind: 'udp', address: '127.0.0.1', port: 53 },
    { kind: 'tcp', address: '127.0.0.1', port: 8848 },
  ],
}

function facts(...lines: readonly string[]): RemoteHostInfo {
  const found = parseHostInfo(BARE.replace('end\n', `${lines.join('\n')}\nend\n`))
  if (found === undefined) throw new Error('no facts')
  return found
}

test('host information is parsed completely or not at all', () => {
  expect(facts()).toMatchObject({
    glibc: 36,
    addresses: ['10.0.0.1', 'fd00::1'],
    installed: undefined,
    isActive: false,
    sockets: [
      { kind: 'tcp', address: '0.0.0.0', port: 22 },
      { kind: 'udp', address: '127.0.0.53', port: 53 },
      { kind: 'tcp', address: '::', port: 22 },
    ],
  })
  expect(parseHostInfo(BARE.replace('end\n', ''))).toBeUndefined()
})

test('chooses the action for a host', () => {
  const installed = 'installed=0.2.0 bbbb'
  expect(actionFor(facts(), DESIRED)).toBe('install')
  expect(actionFor(facts('installed=0.1.0 aaaa'), DESIRED)).toBe('update')
  expect(actionFor(facts(installed, 'service=active'), DESIRED)).toBe('nothing')
  expect(actionFor(facts(installed, 'service=failed'), DESIRED)).toBe('update')
  expect(actionFor(facts(installed), { ...DESIRED, isBack: true })).toBe('back')
})

test('systemd-resolved does not block port 53 on other addresses', () => {
  expect(preflightProblems(facts(), DESIRED)).toEqual([])
  const on = (address: string): readonly string[] =>
    preflightProblems(facts(), { ...DESIRED, sockets: [{ kind: 'udp', address, port: 53 }] })
  expect(on('0.0.0.0')).toEqual([])
  expect(on('127.0.0.53')).toHaveLength(1)
})

test('a Red Hat host needs tar, no RPM of Cairn, and its own etcd for a cluster', () => {
  const rocky = ['libc=glibc 2.28', 'no_apt-get=yes']
  const cluster = { ...DESIRED, isCluster: true }
  expect(preflightProblems(facts(...rocky), DESIRED)).toEqual([])
  expect(preflightProblems(facts(...rocky, 'etcd=yes'), cluster)).toEqual([])
  expect(preflightProblems(facts(...rocky, 'no_tar=yes', 'rpm=cairn'), cluster)).toEqual([
    'Cairn is installed as an RPM: update it with dnf, or first run `dnf remove cairn`, which stops Cairn but keeps settings and data',
    'tar is not installed; to install it: dnf install tar',
    'etcd is not installed; copy it from its release archive to /usr/local/bin',
  ])
})

test('all problems are found at once', () => {
  const bad = facts(
    'libc=glibc 2.24',
    `clock=${NOW - 3_600}`,
    'free_mb=12',
    'data_mb=3',
    'machine=aarch64',
    'socket=udp 00000000:0035',
    'socket=tcp 00000000000000000000000001000000:2290',
    'socket=tcp 0100007F:2290',
  )
  expect(preflightProblems({ ...bad, hasSystemd: false }, DESIRED)).toEqual([
    'the host does not run systemd',
    'the CPU architecture is aarch64: pass a Node.js binary for it with --node FILE',
    'Debian GNU/Linux 12 (bookworm) is too old: Node needs glibc 2.28',
    '12 MB free in /usr, but 500 MB are required',
    '3 MB free in /var/lib, but 50 MB are required',
    "the host's clock is 60 minutes behind the local clock",
    'port 53 is already in use; choose another port with --settings FILE',
    'port 8848 is already in use; choose another port with --settings FILE',
  ])
})

test('an installed server may hold the ports; a rollback needs a previous version', () => {
  const taken = facts('installed=0.1.0 aaaa', 'socket=udp 00000000:0035')
  expect(preflightProblems(taken, DESIRED)).toEqual([])
  const back = { ...DESIRED, isBack: true }
  expect(preflightProblems(taken, back)).toEqual([
    'the host has no previous version to roll back to',
  ])
  expect(preflightProblems(facts('before=0.1.0 aaaa'), back)).toEqual([])
})

test('hosts are required and must be unique', () => {
  expect(parseDeployCommand([], new Map())).toBe('usage: cairn deploy admin@10.0.0.1')
  expect(parseDeployCommand(['a', 'b', 'a'], new Map())).toBe('a is listed twice')
  const flags = new Map([['output', 'xml']])
  expect(parseDeployCommand(['a'], flags)).toBe('--output must be one of table, json, yaml')
  expect(parseDeployCommand(['a'], new Map([['rollback', 'true']]))).toMatchObject({
    isRollback: true,
  })
})

const faults = (floatingAddress: string, ...lines: readonly string[]) =>
  floatingFaults({ floatingAddress, isCluster: false }, [{ host: 'a', facts: facts(...lines) }])

const parse = (value: string) => parseDeployCommand(['a'], new Map([['floating-address', value]]))

test('a floating address needs a cluster, and an address that no host uses', () => {
  expect(faults('10.0.0.53')[0]?.what).toContain('add --cluster')
  expect(faults('10.0.0.1', 'member=yes')[0]?.what).toContain('own address')
  expect(faults('10.0.0.53', 'member=yes', 'floating=yes', 'addresses=10.0.0.53')).toEqual([])
  expect(parse('off')).toMatchObject({ floatingAddress: 'off' })
  expect(parse('10.0.0.53/24')).toContain('must be an address')
})

test('a host that joins a cluster with a floating address gets keepalived', () => {
  const args = { floatingAddress: undefined, isCluster: true }
  const jobs = [{ facts: facts() }, { facts: facts('floating=yes') }]
  expect(needsKeepalived(args, jobs)).toBe(true)
  expect(needsKeepalived(args, jobs.slice(0, 1))).toBe(false)
  expect(needsKeepalived({ ...args, floatingAddress: 'off' }, jobs)).toBe(false)
})

const UPDATED = ['installed=3', 'before=2']
const RETURNED = ['installed=2', 'before=3', 'rolled_back=yes']

test.each([
  ['a whole update', UPDATED, UPDATED, ['back', 'back']],
  ['half an update', UPDATED, ['installed=2', 'before=1'], ['back', 'nothing']],
  ['half a first update', UPDATED, ['installed=2'], ['back', 'nothing']],
  ['half a rollback', RETURNED, UPDATED, ['nothing', 'back']],
  ['a finished rollback', RETURNED, ['installed=2', 'before=1'], ['nothing', 'nothing']],
])('a rollback after %s leaves all hosts on one version', (_, a, b, actions) => {
  const fleet = [facts(...a), facts(...b)]
  const back = { ...DESIRED, isBack: true }
  expect(fleet.map((host) => actionFor(host, back, fleet))).toEqual(actions)
  expect(fleet.flatMap((host) => preflightProblems(host, back, fleet))).toEqual([])
})

test('a rollback is refused if two hosts would exchange their versions', () => {
  const a = facts(...UPDATED)
  const b = facts('installed=2', 'before=3')
  expect(preflightProblems(a, { ...DESIRED, isBack: true }, [a, b]).join()).toContain('exchange')
})

test('a member is never told to remove its package', () => {
  const text = preflightProblems(facts('package=cairn', 'member=yes'), DESIRED).join()
  expect(text).toContain('one member at a time')
  expect(text).not.toContain('remove')
})

test.each([
  ['10.0.0.1', false, /^$/],
  ['127.0.0.1', false, /ends at 127.0.0.1.* such as 10.0.0.1,/],
  ['::1', false, /ends at ::1/],
  ['', false, /has no IP address/],
  ['127.0.0.1', true, /^$/],
])(
  'a cluster through the address "%s" (a member already: %s) gives %s',
  (address, isMember, error) => {
    const job = { host: 'a', machine: { address }, facts: { isMember, addresses: ['10.0.0.1'] } }
    expect(addressFaults([job as unknown as DeployJob])[0]?.what ?? '').toMatch(error)
  },
)
