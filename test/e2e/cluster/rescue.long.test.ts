import { randomInt } from 'node:crypto'
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { openEtcdDatabase } from '../../../src/adapters/etcd/database-file.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/server.ts'
import { Host } from './loopback-host.ts'

const CONFIG = 'cs/configs?group=G&dataId=d'
const NETWORK = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`

async function formCluster(address: string): Promise<Host> {
  const host = new Host(address)
  writeFileSync(host.pathOf('conf.d/own.toml'), '[cluster]\ncert_lifetime = "1h"\n')
  await host.do(`cluster init a=${address}`)
  host.startEtcd()
  return host
}

async function publish(host: Host, content: string): Promise<void> {
  await eventually(async () => {
    expect(await host.request('POST', `${CONFIG}&content=${content}`)).toBe('true')
  })
}

async function killEtcdOnceSaved(host: Host, content: string): Promise<void> {
  await eventually(() => {
    using database = openEtcdDatabase(host.pathOf('data/etcd'))
    expect(Array.from(database?.entries() ?? [], ({ value }) => value)).toContain(content)
  })
  await host.killEtcd()
}

/** Returns a module that kills its process after a rename to a path that ends in `target`. */
function killAfterRename(target: string): string {
  return `const fs = require('node:fs'), { renameSync } = fs
    fs.renameSync = (from, to) => {
      renameSync(from, to)
      if (to.endsWith('${target}')) process.kill(process.pid, 'SIGKILL')
    }
    require('node:module').syncBuiltinESMExports()`
}

describe.skipIf(!hasEtcd)(`cluster rescue ${NO_ETCD}`, { timeout: 240_000 }, () => {
  test('keeps what a running member serves, and a witness can be backed up', async () => {
    await using a = await formCluster(`${NETWORK}.1`)
    await using witness = new Host(`${NETWORK}.2`)
    const server = await a.start()
    await witness.do(await a.invite('--witness w'))
    witness.startEtcd()
    await server.logged('etcd_member_promoted')
    await publish(a, 'first')
    expect((await a.run('cluster rescue --discard')).stderr).toContain('has a quorum')
    expect(await witness.do('backup live.backup')).toContain('of the cluster')
    await killEtcdOnceSaved(witness, 'first')
    expect(await eventually(() => a.do('cluster rescue'))).toMatch(/without w\.\n.* revision [1-9]/)
    expect((await a.run('cluster rescue --discard')).stderr).toContain('still running')
    await a.killEtcd()
    expect(await witness.do('backup cold.backup')).toContain('no quorum')

    const metadata =
      '{"preserved.heart.beat.timeout":"900000","preserved.ip.delete.timeout":"900000"}'
    await a.request('POST', `ns/instance?serviceName=web&ip=10.0.0.7&port=80&metadata=${metadata}`)
    await eventually(() => a.resolve('web.nacos'))
    rmSync(a.pathOf('data/etcd'), { recursive: true })
    const progress = { isDone: false }
    const rescue = async (): Promise<void> => {
      expect(await a.do('cluster rescue --discard')).toContain('in its replica')
      a.startEtcd()
      await publish(a, 'second')
    }
    const lookUp = async (): Promise<void> => {
      while (!progress.isDone) expect(await a.resolve('web.nacos')).toEqual(['10.0.0.7'])
    }
    await Promise.all([rescue().finally(() => (progress.isDone = true)), lookUp()])
    const history = await a.request('GET', 'cs/history?search=accurate&group=G&dataId=d')
    expect(JSON.parse(history).totalCount).toBeGreaterThan(1)
    const backups = globSync([witness.pathOf('*.backup'), a.pathOf('data/rescued-*.backup')])
    const texts = backups.map((path) => readFileSync(path, 'utf8'))
    expect(texts.filter((text) => text.includes('"first"'))).toHaveLength(3)
  })

  test('join --discard backs up the own data of a stopped former member', async () => {
    await using current = await formCluster(`${NETWORK}.4`)
    await using former = await formCluster(`${NETWORK}.5`)
    await current.start()
    await publish(current, 'kept')
    const server = await former.start()
    await publish(former, 'discarded')
    await server[Symbol.asyncDispose]()
    await killEtcdOnceSaved(former, 'discarded')

    const output = await former.do(`${await current.invite('b')} --discard`)
    const [backup = '', ...others] = globSync(former.pathOf('data/replaced-*.backup'))
    expect(others).toEqual([])
    expect(output).toMatch(/is backed up in .*replaced-.*\.backup/)
    expect(readFileSync(backup, 'utf8')).toContain('"discarded"')
    expect(readFileSync(backup, 'utf8')).not.toContain('"kept"')
  })

  test('can be killed at each step while etcd has the only copy', async () => {
    await using a = await formCluster(`${NETWORK}.3`)
    const server = await a.start()
    await publish(a, 'only')
    await server[Symbol.asyncDispose]()
    expect(await a.do('backup live.backup')).toContain('of the cluster')
    await killEtcdOnceSaved(a, 'only')
    expect(await a.do('backup cold.backup')).toContain('no quorum')
    for (const name of ['live.backup', 'cold.backup'])
      expect(readFileSync(a.pathOf(name), 'utf8')).toContain('"only"')
    for (const path of globSync(a.pathOf('data/replica.db*'))) rmSync(path)
    const files = ['ca.key', 'member.key', 'member.crt', 'ca.crt', 'etcd.yaml']
    const hooks = [
      ...files.map(killAfterRename),
      // The new etcd runs, and has received a part of the requests.
      `let calls = 0
      require('node:diagnostics_channel').subscribe('http2.client.stream.start', ({ headers }) => {
        if (headers[':path'].endsWith('Txn') && ++calls === 3) process.kill(process.pid, 'SIGKILL')
      })`,
      // The old data is aside. The next run begins by putting the new data in place.
      ...['/member', 'etcd/member'].map(killAfterRename),
    ]
    for (const hook of hooks) {
      writeFileSync(a.pathOf('hook.cjs'), hook)
      const env = { NODE_OPTIONS: `--require ${a.pathOf('hook.cjs')}` }
      expect(await a.run('cluster rescue --discard', env), hook).toMatchObject({ code: null })
    }
    await a.do('cluster rescue --discard')
    a.startEtcd()
    await a.start()
    expect(await a.request('GET', CONFIG)).toBe('only')
  })
})
