import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/server.ts'
import { Host } from './loopback-host.ts'

test.skipIf(!hasEtcd)(
  `a cluster is safe from a scratch restore and a distant etcd ${NO_ETCD}`,
  async () => {
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
    await using a = new Host(`${network}.1`)
    await using b = new Host(`${network}.2`)
    await a.do(`cluster init a=${network}.1`)
    a.startEtcd()
    await a.start()
    const config = 'cs/configs?dataId=x&group=G'
    const publish = (content: string) =>
      eventually(async () =>
        expect(await a.request('POST', `${config}&content=${content}`)).toBe('true'),
      )
    await publish('saved')
    await a.do('backup old.backup')
    await publish('current')
    cpSync(a.pathOf('data/replica.db'), a.pathOf('copy/replica.db'))
    for (const directory of ['missing', 'copy']) {
      const { stderr } = await a.run(`restore old.backup --server.data-dir ${directory}`)
      expect(stderr).toContain('is not the data directory of its member')
    }
    expect(await a.request('GET', config)).toBe('current')

    // No version is refused beside etcd 3.5.
    const installed = execFileSync('etcd', ['--version'], { encoding: 'utf8' })
    if (installed.includes('Version: 3.5.')) return
    const distant = installed.includes('Version: 3.4.') ? '3.6.0' : '3.4.0'
    mkdirSync(b.pathOf('bin'))
    writeFileSync(b.pathOf('bin/etcd'), `#!/bin/sh\necho etcd Version: ${distant}\n`, {
      mode: 0o755,
    })
    const join = await a.invite('b')
    const refused = await b.run(join, { PATH: `${b.pathOf('bin')}:${process.env['PATH']}` })
    expect(refused.stderr).toContain(`etcd ${distant} cannot join`)
    expect(existsSync(b.pathOf('etcd.yaml'))).toBe(false)
    expect(await a.do('cluster status')).not.toContain(`${network}.2`)
    await b.do(join)
  },
)
