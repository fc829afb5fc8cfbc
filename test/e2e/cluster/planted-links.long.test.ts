import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { expect, test } from 'vitest'
import { frameBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../src/adapters/backup/write-backup.ts'
import { packBundle } from '../../../src/app/settings/shared-bundle.ts'
import { BUNDLE_PATH } from '../../../src/core/store/backup-files.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { Host, PORTS } from './loopback-host.ts'

const OWNER = 61_234
const ZONE = '$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A 192.0.2.1\n'
/** Moves each path on standard input to $OUT, and leaves a link. Root could still work with it. */
const MOVE_OUT = 'while read -r p; do n=$((n + 1)); mv "$p" "$OUT/$n"; ln -s "$OUT/$n" "$p"; done'

/** Scripts that run in the data directory. */
const PLANTINGS = {
  'temporary names': `for p in new.backup.part zones/a.test.zone.replaced \
      $(find . -name wal | sed 's|$|/0.tmp|'); do
    n=$((n + 1)); echo secret >"$OUT/$n"; ln -sf "$OUT/$n" "$p"; done`,
  files: `find . -type f | ${MOVE_OUT}`,
  // A command that cannot read its credentials ends before its work.
  'files except credentials': `find . -type f ! -name operator-key ! -name 'member.*' \
    ! -name ca.crt | ${MOVE_OUT}`,
  directories: `find . -mindepth 1 -maxdepth 1 -type d | ${MOVE_OUT}`,
}

function shell(host: Host, script: string, outside = ''): string {
  const env = { PATH: process.env['PATH'], OUT: outside }
  return execFileSync('sh', ['-ec', script], { cwd: host.pathOf(''), env, encoding: 'utf8' })
}

function packSharedSettings(): Promise<string> {
  return packBundle({
    values: { 'dns.cookie_secret': `["${'ab'.repeat(16)}"]` },
    contents: {},
    zones: [{ zone: 'a.test.', files: { 'a.test.zone': btoa(ZONE) } }],
    omitted: [],
  })
}

async function writeScheduledBackup(path: string): Promise<void> {
  const base64 = await packSharedSettings()
  await writeBackup(
    frameBackup(['["a",1,"v"]\n'], [{ path: BUNDLE_PATH, mode: 0o600, base64 }]),
    path,
  )
}

/** Runs a command after each planting, and then puts the host's files back. */
async function expectNoEscape(
  host: Host,
  line: string,
  ...plantings: readonly (keyof typeof PLANTINGS)[]
): Promise<void> {
  const saved = newTempDir()
  shell(host, 'cp -a . "$OUT"', saved)
  for (const name of plantings) {
    const outside = newTempDir()
    const protect = `chown -hR ${OWNER}:${OWNER} .; cd "$OUT"; chown -R 0:0 .; chmod -R g=u,o= .
      chmod 755 .; find . -type f -exec touch -a -d 2000-01-01 {} +`
    shell(host, `cd data; ${PLANTINGS[name]}; ${protect}`, outside)
    // The access time shows a read, and the change time any other use.
    const list = `find "$OUT" -printf '%p %U %s %C@\\n' -type f -printf '%A@\\n'`
    const before = shell(host, list, outside)
    const { code, stderr } = await host.run(line)
    // A link with a temporary name is simply replaced.
    expect(name === 'temporary names' ? [0] : [0, 75, 77, 78], stderr).toContain(code)
    expect.soft(shell(host, list, outside), `${line}, with links as ${name}`).toBe(before)
    shell(host, 'rm -r ./*; cp -a "$OUT/." .', saved)
  }
}

/** Stands in for a local server that has fetched another member's shared settings. */
async function serveSharedSettings(address: string): Promise<AsyncDisposable> {
  const body = JSON.stringify({ packed: await packSharedSettings() })
  const server = createServer((_, response) => void response.end(body))
  await once(server.listen(PORTS.http, address), 'listening')
  return server
}

/** Copies a running member's settings and certificates, so that links do not disturb its server. */
function copyMember(member: Host, address: string): Host {
  const copy = new Host(address)
  const script = `mkdir -p data/zones; cp -a "$OUT/data/cluster" data; cp -a "$OUT/conf.d" "$OUT/cairn.toml" .
    sed -i "s|$OUT|$PWD|g" cairn.toml conf.d/*`
  shell(copy, script, member.pathOf(''))
  return copy
}

// As with systemd's DynamicUser=, the owner cannot pass the parent of the data directory.
test.skipIf(!hasEtcd || process.getuid?.() !== 0)(
  `root's commands work as the owner of the data directory, whose links reach nothing else ${NO_ETCD}`,
  async () => {
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
    await using a = new Host(`${network}.1`)
    await using b = new Host(`${network}.2`)
    for (const host of [a, b]) {
      const zones = host.pathOf(host === a ? 'zones' : 'data/zones')
      writeFileSync(host.pathOf('conf.d/own.toml'), '[cluster]\ncert_lifetime = "1h"\n')
      mkdirSync(zones, { recursive: true })
      writeFileSync(`${zones}/a.test.zone`, `${ZONE}; ${zones}\n`)
      appendFileSync(host.pathOf('cairn.toml'), `[dns]\nzones_dir = "${zones}"\n`)
    }
    await a.do(`cluster init a=${network}.1`)
    a.startEtcd()
    await a.start()
    await writeScheduledBackup(b.pathOf('old.backup'))
    shell(
      b,
      `mkdir data/cluster; touch data/cluster/ca.key data/operator-key; chown -R ${OWNER} data`,
    )
    // Earlier releases left root's backups in the data directory.
    shell(b, 'cp old.backup data')
    await b.do('restore data/old.backup --with-settings')
    shell(b, 'rm data/old.backup; echo >>data/zones/a.test.zone')

    // An unreadable secret would end each of the following commands before its work.
    await expectNoEscape(b, 'settings', 'files')
    shell(b, 'rm conf.d/shared.toml')

    for (const line of ['backup data/new.backup', 'restore old.backup']) {
      await expectNoEscape(b, `${line} --with-settings`, 'temporary names', 'files', 'directories')
    }
    await expectNoEscape(b, 'auth enable --yes', 'files')
    const plantings = ['temporary names', 'files except credentials', 'directories'] as const
    {
      await using _ = await serveSharedSettings(`${network}.2`)
      shell(b, 'echo key >data/operator-key; chmod 600 data/operator-key')
      await expectNoEscape(b, 'cluster sync a', ...plantings)
    }
    await using settled = copyMember(a, `${network}.1`)
    await expectNoEscape(settled, 'cluster token c', ...plantings)
    await expectNoEscape(settled, 'cluster replace-ca', ...plantings)
    await a.do('cluster replace-ca')
    await using replacing = copyMember(a, `${network}.1`)
    await a.restartEtcd()
    await a.do('cluster replace-ca --finish')
    await expectNoEscape(replacing, 'cluster replace-ca --finish', ...plantings)
    await expectNoEscape(
      b,
      `${await a.invite('b')} --discard`,
      'temporary names',
      'files',
      'directories',
    )
    const init = `cluster init b=${network}.2`
    await expectNoEscape(b, init, 'directories')
    await b.do(init)
    await expectNoEscape(b, 'cluster rescue --discard', 'temporary names', 'directories')
    expect(shell(b, `find data ! -user ${OWNER}`)).toBe('')
    expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(b.pathOf('data'))
  },
  240_000,
)
