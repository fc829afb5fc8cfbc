import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { runInProcess } from '../../support/in-process.ts'
import { makeDirectory, TestServer, type CairnRunResult } from '../../support/server.ts'

const viewFlag = (key: string): string => `--dns.namespace-networks=${key}=10.1.0.0/16`

function run(
  { folder, http }: TestServer,
  line: string,
): Promise<Pick<CairnRunResult, 'code' | 'stdout' | 'stderr'>> {
  return runInProcess(line.split(' '), { folder, env: { CAIRN_HTTP_PORT: String(http) } })
}

/** Makes one backup without the namespace's record, and one without its alias. */
async function backUpAndAddAlias(server: TestServer): Promise<void> {
  for (const line of [
    'instance add db 10.9.0.1:5432 --check none',
    'backup early.backup',
    'namespace add s-id --name shop',
    'backup named.backup',
    'namespace set s-id --alias secret --accept-all',
  ]) {
    const { code, stderr } = await run(server, line)
    expect(code, `${line}: ${stderr}`).toBe(0)
  }
}

/** Each refusal also shows that the previous one has left the alias in place. */
async function expectRefusals(server: TestServer, command: string): Promise<void> {
  for (const [file, key] of [
    ['early', 'shop'],
    ['early', 'secret'],
    ['named', 'secret'],
  ] as const) {
    const { code, stderr } = await run(server, `${command} ${file}.backup ${viewFlag(key)}`)
    expect(code).not.toBe(0)
    expect(stderr).toMatch(/nothing was restored\n.*replace that key with the ID s-id/)
  }
  for (const key of ['shop', 's-id', 'misspelt']) {
    const { code, stderr } = await run(server, `${command} named.backup ${viewFlag(key)}`)
    expect(code, stderr).toBe(0)
  }
}

test('a restore refuses to take away a name or alias that a view uses', async () => {
  await using server = await TestServer.start()
  await backUpAndAddAlias(server)
  await server.stop()
  await expectRefusals(server, 'restore --yes')

  // A host without data cannot tell which namespace the view was for.
  const restoreOnNewHost = async (views: string): Promise<string> => {
    const folder = makeDirectory()
    writeFileSync(join(folder, 'cairn.toml'), `[dns.namespace_networks]\n${views}\n`)
    const backup = join(server.folder, 'named.backup')
    const argv = ['restore', backup, '--config=cairn.toml', '--with-settings=false']
    const { code, stdout, stderr } = await runInProcess(argv, { folder })
    expect(code, stderr).toBe(0)
    return stdout
  }
  expect(await restoreOnNewHost('shop = "::1"')).not.toContain('hides nothing')
  expect(await restoreOnNewHost('secret = "::1"')).toMatch(/"secret" .* hides nothing/)
})

test.skipIf(!hasEtcd)(`the restore of a cluster refuses that too ${NO_ETCD}`, async () => {
  await using etcd = await EtcdProcess.start()
  const etcdFlag = `--cluster.etcd=${etcd.url}`
  await using server = await TestServer.start({ flags: [etcdFlag] })
  await backUpAndAddAlias(server)
  await expectRefusals(server, `restore --yes ${etcdFlag}`)
})
