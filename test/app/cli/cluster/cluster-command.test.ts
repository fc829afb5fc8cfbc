import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { readCommand } from '../../../../src/app/cli/parse-command.ts'
import { becomeMember, type LocalInstall } from '../../../../src/app/cli/cluster/join.ts'
import { parseClusterCommand } from '../../../../src/app/cli/cluster/usage.ts'
import { listDirectory } from '../../../../src/app/settings/files.ts'
import { parseCommandLine } from '../../../../src/app/cli/argv.ts'
import { parseMembers, type ClusterMember } from '../../../../src/app/cluster/member-list.ts'
import { memberPaths } from '../../../../src/app/cluster/member-paths.ts'
import { requireAuthority } from '../../../../src/app/cli/cluster/ca-files.ts'
import { surveyPeers } from '../../../../src/app/server/peer-survey.ts'
import { setupOf } from './member-setup.ts'

const THREE = ['a=10.0.0.1', 'b=10.0.0.2', 'c=10.0.0.3']

function membersOf(texts: readonly string[]): readonly ClusterMember[] {
  return parseMembers(texts.map((text) => ({ text })))
}

test.each<[string, Readonly<Record<string, string>>, string]>([
  ['', {}, 'cluster needs a subcommand: init, token, join'],
  ['jion x', {}, 'did you mean join?'],
  ['token', {}, 'usage: cairn cluster token NAME'],
  ['token B', {}, 'invalid name B'],
  ['token b', { expires: '8d' }, '--expires must be a duration of at most 7d'],
  ['token b', { expires: '60' }, '--expires must be a duration'],
  ['join http://a', { token: 't' }, 'invalid address http://a'],
  ['join a', { token: 't', 'token-file': 'f' }, 'use either --token or --token-file'],
  ['join a', { token: 't', address: 'b' }, '--address must be an IP address'],
  ['replace-ca f', { finish: 'true' }, 'usage: cairn cluster replace-ca'],
  ['init a=1.1.1.1 b=1.1.1.2 c=1.1.1.3', {}, 'usage: cairn cluster init [NAME=ADDRESS]'],
  ['init A=1.1.1.1', {}, 'invalid member A=1.1.1.1'],
  ['init a=fd00::1', {}, "such as 'a=[fd00::1]', with IPv6 in brackets"],
  ['join', {}, 'usage: cairn cluster join ADDRESS'],
  ['join b.cairn-member.json', {}, 'run `cairn cluster token NAME` on a member'],
  ['owner', {}, 'usage: cairn cluster owner SERVICE'],
  ['remove', {}, 'usage: cairn cluster remove NAME'],
  ['status', { output: 'xml' }, '--output must be one of table, json, yaml'],
  ['join a', { discard: 'x' }, '--discard must be one of true, false'],
])('cluster %s %j is rejected: %s', (line, flags, message) => {
  const args = line.split(' ').filter(Boolean)
  expect(parseClusterCommand(args, new Map(Object.entries(flags)))).toContain(message)
})

test('--discard takes no value, wherever it appears', () => {
  const args = ['join', '--discard', '10.0.0.1', '--token', 't']
  const { args: read, options } = parseCommandLine(['cluster', ...args], [])
  const expected = { verb: 'join', server: { host: '10.0.0.1' }, discard: true }
  expect(parseClusterCommand(read, options)).toMatchObject(expected)
})

describe('a host', () => {
  let dir = ''
  let home: LocalInstall
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'cairn-cluster-'))
    const file = join(dir, 'cairn.toml')
    writeFileSync(file, '# Mine.\n[dns]\nport = 53\n')
    const dataDir = join(dir, 'data')
    home = {
      file,
      dataDir,
      listen: ['127.0.0.1'],
      rows: [],
      addresses: ['10.0.0.2'],
    }
  })
  afterEach(() => rmSync(dir, { recursive: true }))

  test('keeps its other settings when it becomes a member', async () => {
    const setup = await setupOf('b', membersOf(THREE))
    expect(becomeMember(setup, home).changes).toContain('server.name = "b"')
    const settings = readFileSync(home.file, 'utf8')
    expect(settings).toMatch(/^# Mine\.\n\[dns\]\nport = 53\n/)
    const context = { env: {}, host: { name: 'vm1', cores: 4 }, baseDir: '', listDirectory }
    const build = { version: '0', node: '26', platform: 'x' }
    const argv = ['--config', home.file]
    expect(readCommand({ argv, build, ...context, readFile: () => settings })).toMatchObject({
      kind: 'serve',
      settings: {
        server: { name: 'b', listen: ['10.0.0.2', '127.0.0.1'] },
        cluster: { members: THREE.map((text) => ({ text })), cert: expect.any(String) },
      },
    })
  })

  test('writes its cluster settings to a drop-in that the server can read', async () => {
    mkdirSync(join(dir, 'conf.d'))
    const dropIn = join(dir, 'conf.d/cluster.toml')
    expect(becomeMember(await setupOf('b', membersOf(THREE)), home).files).toEqual([dropIn])
    expect(readFileSync(dropIn, 'utf8')).toContain('\nname = "b"\n')
    expect(statSync(dropIn).mode & 0o777).toBe(0o644)
    expect(readFileSync(home.file, 'utf8')).toBe('# Mine.\n[dns]\nport = 53\n')
  })

  test('can be one of three members on the same host', async () => {
    const members = membersOf(['a=127.0.0.1', 'b=127.0.0.2', 'c=127.0.0.3'])
    const setup = await setupOf('b', members)
    // 127.0.0.1 belongs to another member.
    expect(becomeMember(setup, home).changes).toContain('server.listen = ["127.0.0.2"]')
  })

  test.each([
    ['a voter', undefined, true],
    ['still joining', 1, false],
  ])('takes silent peers for dead only if it votes: %s', async (_, joiningSince, isAlone) => {
    const members = membersOf(['a=127.0.77.1', 'b=127.0.77.2', 'c=127.0.77.3'])
    const setup = await setupOf('b', members)
    Object.assign(setup.voters[1] ?? {}, { joiningSince })
    becomeMember(setup, home)
    const context = { env: {}, host: { name: 'vm1', cores: 4 }, baseDir: dir, listDirectory }
    const build = { version: '0', node: '26', platform: 'x' }
    const argv = ['--config', home.file, `--server.data-dir=${home.dataDir}`]
    const readFile = () => readFileSync(home.file, 'utf8')
    const command = readCommand({ argv, build, ...context, readFile })
    if (command.kind !== 'serve') throw new Error(JSON.stringify(command))
    expect(await surveyPeers(command.settings)).toEqual({ isAlone })
  })

  test('stores private keys readable only by their owner', async () => {
    becomeMember(await setupOf('b', membersOf(THREE)), home)
    const [member, authority, settings] = [
      'data/cluster/member.key',
      'data/cluster/ca.key',
      'cairn.toml',
    ].map((path) => statSync(join(dir, path)).mode & 0o777)
    expect({ member, authority, settings }).toEqual({
      member: 0o600,
      authority: 0o600,
      settings: 0o644,
    })
  })

  test('gets an etcd configuration that trusts only members', async () => {
    becomeMember(await setupOf('b', membersOf(THREE)), home)
    const yaml: unknown = parse(readFileSync(join(dir, 'etcd.yaml'), 'utf8'))
    const tls = { 'client-cert-auth': true, 'key-file': join(dir, 'data/cluster/member.key') }
    expect(yaml).toMatchObject({
      name: 'b',
      'listen-client-urls': 'https://10.0.0.2:2379',
      'initial-cluster': 'a=https://10.0.0.1:2380,b=https://10.0.0.2:2380,c=https://10.0.0.3:2380',
      'initial-cluster-state': 'existing',
      'snapshot-count': 500,
      SnapshotCatchUpEntries: 500,
      'Snapshot-Catchup-Entries': 500,
      'client-transport-security': tls,
      'peer-transport-security': { ...tls, 'skip-client-san-verification': true },
      PeerTLSInfo: { SkipClientSANVerify: true },
    })
  })

  test('keeps its edits of etcd.yaml when the members change', async () => {
    const setup = await setupOf('b', membersOf(THREE))
    const path = join(dir, 'etcd.yaml')
    becomeMember(setup, home)
    const listen = 'https://10.0.0.2:2379,https://127.0.0.1:2379'
    const edited = readFileSync(path, 'utf8')
      .replace('8589934592', '9000000000')
      .replace(/^listen-client-urls:.*/m, `listen-client-urls: ${listen}`)
      .replace(/^initial-cluster: /m, 'initial-cluster:\n  ')
    writeFileSync(path, `${edited}# Mine.\nlog-level: warn`)
    becomeMember({ ...setup, voters: setup.voters.slice(1) }, home)
    expect(readFileSync(path, 'utf8')).toContain('# Mine.')
    expect(parse(readFileSync(path, 'utf8'))).toMatchObject({
      'quota-backend-bytes': 9_000_000_000,
      'listen-client-urls': listen,
      'log-level': 'warn',
      'initial-cluster': 'b=https://10.0.0.2:2380,c=https://10.0.0.3:2380',
      'initial-cluster-state': 'existing',
    })
  })

  test('cannot become a member whose address belongs to another host', async () => {
    const setup = await setupOf('a', membersOf(THREE))
    expect(() => becomeMember(setup, home)).toThrow('a=10.0.0.1 is not an address of this host')
    expect(existsSync(home.dataDir)).toBe(false)
  })

  test('that is a witness runs etcd but no server', async () => {
    const voters = membersOf(THREE)
    Object.assign(voters[1] ?? {}, { isWitness: true })
    expect(becomeMember(await setupOf('b', voters), home)).toEqual({ files: [], changes: [] })
    expect(readFileSync(join(dir, 'etcd.yaml'), 'utf8')).toContain('b=https://10.0.0.2:2380')
  })

  test('finds the CA key that a release before 0.4.0 kept beside the settings', async () => {
    const { caKey = '', ...setup } = await setupOf('b', membersOf(THREE))
    becomeMember(setup, home)
    const paths = memberPaths(home.dataDir)
    expect(() => requireAuthority({ home, paths })).toThrow('CA key')
    mkdirSync(join(dir, 'cluster'))
    writeFileSync(join(dir, 'cluster/ca.key'), caKey)
    expect(requireAuthority({ home, paths }).key).toBe(caKey)
    expect(readFileSync(paths.caKey, 'utf8')).toBe(caKey)
  })
})
