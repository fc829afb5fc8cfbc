import { X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import {
  createAuthority,
  type CertificateKeyPair,
} from '../../../src/adapters/certificates/authority.ts'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { PeerListener } from '../../../src/adapters/peers/listener.ts'
import { sendRequest } from '../../../src/adapters/peers/requests.ts'
import { describeHost } from '../../../src/app/cli/cluster/cluster-host.ts'
import { joinWithToken } from '../../../src/app/cli/cluster/token-join.ts'
import { createToken, parseToken, type StoredToken } from '../../../src/app/cluster/join-token.ts'
import { parseMembers } from '../../../src/app/cluster/member-list.ts'
import { memberPaths, type MemberPaths } from '../../../src/app/cluster/member-paths.ts'
import type { MemberStore } from '../../../src/app/cluster/member-store.ts'
import { writeOwnedFile } from '../../../src/app/owned-files.ts'
import { CertificateKeeper } from '../../../src/app/server/cluster-certificates.ts'
import { ClusterRequests } from '../../../src/app/server/cluster-requests.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { askForClosedPorts } from '../../../src/app/cluster/reachability.ts'
import { invalid } from '../../../src/kernel/errors.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { CA, EXPIRED, GOOD, issue } from '../../support/tls-fixture.ts'

const OTHER_CA = await createAuthority(new Date())
const MEMBERS = parseMembers([{ text: 'b=127.0.0.2' }, { text: 'w=127.0.0.3', isWitness: true }])

/** Creates the files of the member a, which trusts `trusted` and holds the key of `CA`. */
async function newMember(
  own: CertificateKeyPair = GOOD,
  trusted: string = CA.cert,
): Promise<{ paths: MemberPaths; settings: Settings }> {
  const env = {
    CAIRN_SERVER_DATA_DIR: newTempDir(),
    CAIRN_HTTP_PORT: String(await freeHttpPort()),
  }
  const { settings } = resolveSettings({ file: undefined, env, flags: [] }, { name: 'a', cores: 1 })
  const paths = memberPaths(settings.server.dataDir)
  const files = { ca: trusted, caKey: CA.key, ...own }
  for (const name of ['ca', 'caKey', 'cert', 'key'] as const) {
    writeOwnedFile(paths[name], files[name], 0o600)
  }
  return { paths, settings }
}

/** Opens a peer port that presents `presented`, and records the requests and log events. */
async function listen(
  trusted: string = CA.cert,
  presented: CertificateKeyPair = GOOD,
  tokens: readonly StoredToken[] = [],
) {
  const { paths } = await newMember(GOOD, trusted)
  const [kinds, events]: [unknown[], string[]] = [[], []]
  const etcdMembers = MEMBERS.map(({ name: id, host }) => ({
    id,
    peerUrls: [],
    clientUrls: [`https://${host}:2379`],
  }))
  const store = {
    read: async () => ({ tokens, members: MEMBERS, etcdMembers }),
    save: async () => undefined,
    readRaft: async () => ({ members: [{ id: 'b', role: 'leader' }] }),
  }
  const time = { ms: 59_999 }
  const requests = new ClusterRequests({
    paths,
    cluster: { floatingAddress: '', floatingRouterId: 0 },
    store: store as unknown as MemberStore,
    clock: { now: () => millis(time.ms), wall: () => new SystemClock().wall() },
    telemetry: { event: (_level, name) => void events.push(name) },
    members: () => MEMBERS,
    isReady: () => true,
    sharedSettings: async () => '',
  })
  const deps = { isMemberAddress: () => true, onPeer: () => false, onRejected: () => undefined }
  const listener = new PeerListener(deps, { ca: trusted, ...presented })
  listener.requests.handler = (request, caller) => {
    kinds.push(request['kind'])
    return requests.answer(request, caller)
  }
  onTestFinished(() => listener.close())
  const server = { host: '127.0.0.1', port: await listener.listen('127.0.0.1', 0) }
  const ask = (identity: object, request: Record<string, unknown>) => {
    return sendRequest({ ...server, ca: CA.cert, ...identity }, request, 10_000)
  }
  return { server, ask, kinds, events, listener, time }
}

test('a listed server gets the CA key, and that is logged', async () => {
  const { ask, events } = await listen()
  expect(await ask(await issue('b'), { kind: 'ca-key' })).toEqual({ caKey: CA.key })
  expect(events).toEqual(['cluster_ca_key_sent'])
})

test.each<[string, () => Promise<object>, string]>([
  ['a host without a certificate', async () => ({}), CA.cert],
  ['a removed member', () => issue('x'), CA.cert],
  ['a witness', () => issue('w'), CA.cert],
  ['an expired certificate', () => issue('b', -4), CA.cert],
  ['a certificate from an unknown CA', () => issue('b', 0, OTHER_CA), CA.cert],
  [
    'a certificate from the CA being replaced',
    () => issue('b', 0, OTHER_CA),
    OTHER_CA.cert + CA.cert,
  ],
])('%s does not get the CA key', async (_, identity, trusted) => {
  const { ask } = await listen(trusted)
  await expect(ask(await identity(), { kind: 'ca-key' })).rejects.toThrow('only a member may ask')
})

test('refused tokens are logged, and limited per address for a minute', async () => {
  const { ask, events, time } = await listen()
  const attempt = () => ask(OTHER_CA, { kind: 'join', member: 'c=127.0.0.4', secret: 'x' })
  for (let count = 0; count < 5; count++) await expect(attempt()).rejects.toThrow('is unknown')
  time.ms += 60_000
  await expect(attempt()).rejects.toThrow('too many refused tokens')
  expect(events).toEqual(Array(5).fill('cluster_join_refused'))
  time.ms += 1
  await expect(attempt()).rejects.toThrow('is unknown')
})

test("a valid token for a current member's name is refused, and that is logged", async () => {
  const { text, stored } = createToken(CA, 'b', Number.MAX_SAFE_INTEGER)
  const { ask, events } = await listen(CA.cert, GOOD, [stored])
  const request = { kind: 'join', member: 'b=127.0.0.4', secret: parseToken(text).secret }
  await expect(ask(OTHER_CA, request)).rejects.toThrow('is already a member')
  expect(events).toEqual(['cluster_join_refused'])
})

test.each([true, false])('a token is valid only for its role (witness: %s)', async (isWitness) => {
  const { text, stored } = createToken(CA, 'c', Number.MAX_SAFE_INTEGER, isWitness)
  const { ask } = await listen(CA.cert, GOOD, [stored])
  expect(parseToken(text).isWitness).toBe(isWitness)
  const request = { kind: 'join', member: 'c=127.0.0.4', secret: parseToken(text).secret }
  await expect(ask(OTHER_CA, { ...request, isWitness: !isWitness })).rejects.toThrow('is unknown')
})

test('a witness that still has its data gets a certificate for its key, and no secret', async () => {
  const { text, stored } = createToken(CA, 'w', Number.MAX_SAFE_INTEGER, true)
  const { ask } = await listen(CA.cert, GOOD, [stored])
  const request = { kind: 'join', member: 'w=127.0.0.3', ...parseToken(text) }
  await expect(ask(OTHER_CA, request)).rejects.toMatchObject({ code: 'already_exists' })
  const reply = await ask(OTHER_CA, {
    ...request,
    hasEtcdData: true,
    addresses: ['127.0.0.9', 'b'],
  })
  expect(Object.keys(reply)).toEqual(['cert', 'members', 'etcdId'])
  const cert = new X509Certificate(String(reply['cert']))
  expect(cert.publicKey.equals(new X509Certificate(OTHER_CA.cert).publicKey)).toBe(true)
  expect([cert.checkIP('127.0.0.9'), cert.checkHost('b')]).toEqual(['127.0.0.9', undefined])
})

test('a joining member takes the result of a probe, and fails without one', async () => {
  const { server, listener } = await listen(CA.cert, await issue('a'))
  const members = parseMembers([{ text: `a=127.0.0.1:${server.port}` }])
  const identity = { ca: CA.cert, ...(await issue('b')) }
  listener.requests.handler = async () => ({ closedPorts: [2380] })
  expect(await askForClosedPorts(identity, members)).toEqual([2380])
  listener.requests.handler = () => Promise.reject(invalid('unknown request'))
  await expect(askForClosedPorts(identity, members)).rejects.toThrow('no other server responds')
  listener.requests.handler = undefined
  await expect(askForClosedPorts(identity, members)).rejects.toThrow('no other server responds')
})

test('a join through the HTTP port says which port to use', async () => {
  await using http = createServer().listen(0, '127.0.0.1')
  await once(http, 'listening')
  const server = { host: '127.0.0.1', port: (http.address() as AddressInfo).port }
  const { settings } = await newMember()
  const host = describeHost({ settings, rows: [], file: 'cairn.toml' }, () => undefined)
  const { text: token } = createToken(CA, 'c', Infinity)
  const args = { server, token, tokenFile: undefined, address: undefined, discard: false }
  await expect(joinWithToken({ verb: 'join', ...args }, host)).rejects.toThrow(
    /no peer port.*\n.*7848/,
  )
})

test('an oversized request is not examined', async () => {
  const { ask, kinds } = await listen()
  await expect(ask({}, { kind: 'ca', pad: 'x'.repeat(5_000) })).rejects.toThrow('127.0.0.1')
  expect(kinds).toEqual([])
})

test.each<[string, CertificateKeyPair, () => Promise<CertificateKeyPair>]>([
  ['has another CA', OTHER_CA, async () => GOOD],
  ["only shows the token's CA", CA, () => issue('a', 0, OTHER_CA)],
])('a token is not sent to a server that %s', async (_, pinned, presented) => {
  const { server, kinds } = await listen(CA.cert, await presented())
  const { settings, paths } = await newMember()
  rmSync(paths.ca)
  const host = describeHost({ settings, rows: [], file: 'cairn.toml' }, () => undefined)
  const { text: token } = createToken(pinned, 'c', Infinity)
  const args = { server, token, tokenFile: undefined, address: undefined, discard: false }
  const joined = joinWithToken({ verb: 'join', ...args }, host)
  await expect(joined).rejects.toThrow("does not match the token's CA")
  expect(kinds).toEqual(['ca'])
})

test('a host keeps its data if it cannot use the copied settings', async () => {
  const { server, listener } = await listen()
  listener.requests.handler = async () => ({ ca: CA.cert, caKey: CA.key, settings: 'damaged' })
  const { settings, paths } = await newMember()
  rmSync(paths.ca)
  mkdirSync(paths.etcd)
  const host = describeHost({ settings, rows: [], file: 'cairn.toml' }, () => undefined)
  const { text: token } = createToken(CA, 'c', Infinity)
  const args = { server, token, tokenFile: undefined, address: undefined, discard: true }
  await expect(joinWithToken({ verb: 'join', ...args }, host)).rejects.toThrow('are damaged')
  expect(existsSync(paths.etcd)).toBe(true)
})

async function renewTwice(settings: Settings): Promise<readonly string[]> {
  const log: string[] = []
  const keeper = new CertificateKeeper(settings, {
    event: (_level, name, fields) => void log.push(`${name} ${JSON.stringify(fields)}`),
  })
  await keeper.renew()
  await keeper.renew()
  return log
}

test('a member that was off until its certificate expired renews it, keeping its key', async () => {
  const { paths, settings } = await newMember(EXPIRED)
  expect(await renewTwice(settings)).toEqual([
    expect.stringMatching(/^cluster_certificate_renewed/),
  ])
  const [before, after] = [EXPIRED.cert, readFileSync(paths.cert)].map(
    (pem) => new X509Certificate(pem),
  )
  expect(Number(after?.validToDate)).toBeGreaterThan(
    Number(new X509Certificate(GOOD.cert).validFromDate),
  )
  expect(after?.publicKey.equals(before?.publicKey ?? after.publicKey)).toBe(true)
  expect([after?.subject, after?.subjectAltName]).toEqual([before?.subject, before?.subjectAltName])
})

test.each([
  [-4, /expired at .*`cairn cluster remove a`.*`cairn cluster token a`/],
  [-2.5, /`cairn cluster share-ca`/],
])(
  'a member without the CA key says once what to do (issued %d years ago)',
  async (years, advice) => {
    const { paths, settings } = await newMember(await issue('a', years))
    rmSync(paths.caKey)
    expect(await renewTwice(settings)).toEqual([expect.stringMatching(advice)])
  },
)

test('tasks that keep failing to read the certificates log that once each', async () => {
  const { paths, settings } = await newMember(GOOD)
  for (const path of [paths.cert, paths.caKey]) rmSync(path)
  mkdirSync(paths.caKey)
  const log: string[] = []
  const keeper = new CertificateKeeper(settings, { event: (_level, name) => void log.push(name) })
  for (let round = 0; round < 3; round++) {
    await keeper.renew()
    await keeper.fetchCaKey([])
  }
  expect(log).toHaveLength(2)
})
