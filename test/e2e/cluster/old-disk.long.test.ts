import { randomInt } from 'node:crypto'
import { cpSync, readdirSync, writeFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, test } from 'vitest'
import { createKey, signCertificate } from '../../../src/adapters/certificates/authority.ts'
import { readIdentity } from '../../../src/app/cluster/member-certificates.ts'
import { memberPaths } from '../../../src/app/cluster/member-paths.ts'
import { askMember, reachesEtcd } from '../../../src/app/cluster/member-requests.ts'
import { parseMemberSetting } from '../../../src/app/settings/sections/cluster.ts'
import { readAuthEntry } from '../../../src/core/auth/storage-format.ts'
import { signToken } from '../../../src/core/auth/tokens.ts'
import { assert } from '../../../src/kernel/assert.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually } from '../../support/server.ts'
import { Host, PORTS } from './loopback-host.ts'

const EXPIRY = new Date('2100-01-01')

/** Returns the bearer tokens that can be made of a data directory, by the secret that they use. */
function readTokens(disk: string): Readonly<Record<string, string>> {
  using database = new DatabaseSync(join(disk, 'replica.db'))
  const entries = database
    .prepare("SELECT key, value FROM entries WHERE key LIKE 'access/%'")
    .all()
    .map(({ key, value }) => readAuthEntry({ key: String(key), value: String(value) }))
  const key = entries.find((entry) => entry.kind === 'signing')?.key
  const account = entries
    .filter((entry) => entry.kind === 'account')
    .find(({ name }) => name === 'deploy')?.account
  assert(key !== undefined && account !== undefined, 'the disk has a signing key and the account')
  const endsAt = millis(EXPIRY.getTime())
  return {
    'operator key': readFileSync(join(disk, 'operator-key'), 'utf8').trim(),
    'signing key': signToken({ account: account.name, stamp: account.stamp, endsAt }, key),
    'hash of an API key': `cairn_${account.keys[0]?.id}_${account.keys[0]?.hash}`,
  }
}

/** Returns the secrets on `disk` that the member at `address`, whose CA is `ca`, accepts. */
async function findWorkingSecrets(disk: string, address: string, ca: string): Promise<string[]> {
  const working: string[] = []
  for (const [name, token] of Object.entries(readTokens(disk))) {
    const headers = { authorization: `Bearer ${token}` }
    const { ok } = await sendRequest(`http://${address}:${PORTS.http}/cairn/v1/users`, { headers })
    if (ok) working.push(name)
  }
  const paths = memberPaths(disk)
  const member = parseMemberSetting(`a=${address}:${PORTS.peer}`)
  assert(member !== undefined, 'the address is valid')
  const old = readIdentity(paths)
  const key = createKey()
  const authority = { cert: old.ca, key: readFileSync(paths.caKey, 'utf8') }
  const cert = await signCertificate(authority, { name: 'a', hosts: [address] }, key, EXPIRY)
  for (const [name, pair] of Object.entries({ 'member key': old, 'CA key': { key, cert } })) {
    if (await reachesEtcd({ ...pair, ca }, member)) working.push(`${name} at etcd`)
    const status = await askMember({ ...pair, ca }, member, { kind: 'status' }).catch(
      () => undefined,
    )
    if (status !== undefined) working.push(`${name} at the peer port`)
  }
  return working
}

test.skipIf(!hasEtcd)(
  `the procedure ends or names each secret of an old disk ${NO_ETCD}`,
  async () => {
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
    await using a = new Host(`${network}.1`)
    await using b = new Host(`${network}.2`)
    const settings = `[cluster]\ncert_lifetime = "1h"\n[dns]\ncookie_secret = ["${'ab'.repeat(16)}"]\n`
    writeFileSync(a.pathOf('conf.d/own.toml'), settings)
    await a.do(`cluster init a=${network}.1`)
    a.startEtcd()
    const first = await a.start()
    await eventually(() => a.do('user add deploy --admin --without-password'))
    const [apiKey] = /cairn_\S+/.exec(await a.do('key add deploy')) ?? []
    await a.do('auth enable --yes')
    await a.request('POST', `auth/login?username=deploy&password=${apiKey}`)
    const unusedToken = await a.invite('b')
    const disk = newTempDir()
    cpSync(a.pathOf('data'), disk, { recursive: true, filter: (path) => !path.endsWith('/etcd') })
    // A new key needs a probe above, and a row in docs/reference/cluster.md.
    const keyFiles = readdirSync(disk, { recursive: true, encoding: 'utf8' }).filter((name) =>
      /key|secret|token/.test(name),
    )
    expect(keyFiles.toSorted()).toEqual(['cluster/ca.key', 'cluster/member.key', 'operator-key'])
    const working = (): Promise<string[]> =>
      findWorkingSecrets(
        disk,
        `${network}.1`,
        readFileSync(a.pathOf('data/cluster/ca.crt'), 'utf8'),
      )
    expect(await working()).toEqual([
      'operator key',
      'signing key',
      'member key at etcd',
      'member key at the peer port',
      'CA key at etcd',
      'CA key at the peer port',
    ])

    // From now on, the disk is that of another process, as with a removed member.
    await first.stop()
    await a.start()
    await a.do('cluster replace-ca')
    await a.restartEtcd()
    const advice = await a.do('cluster replace-ca --finish')
    await a.restartEtcd()
    await eventually(() => a.do('cluster token c'))
    await eventually(async () => expect(await working()).toEqual(['signing key']))
    expect(advice).toContain('such as dns.cookie_secret.')
    await eventually(() => a.do(/Run: cairn (.*)/.exec(advice)?.[1] ?? 'missing'))
    expect(await working()).toEqual([])
    expect(await b.run(unusedToken)).toMatchObject({ code: 77 })
  },
)
