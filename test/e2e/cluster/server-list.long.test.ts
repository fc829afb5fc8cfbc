import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasOpenssl } from '../../support/certificate.ts'
import { hasEtcd } from '../../support/etcd-process.ts'
import { NODE_FLAGS } from '../../support/node-flags.ts'
import { eventually, MAIN, runCairn } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

test.skipIf(!hasEtcd || !hasOpenssl)(
  'a watch and later commands leave a frozen member (skipped without etcd and openssl)',
  async () => {
    await using cluster = await Cluster.start(['a', 'b'])
    using directory = mkdtempDisposableSync(join(tmpdir(), 'cairn-list-'))
    const folder = directory.path
    const env = { CAIRN_SERVER: cluster.servers.map(({ url }) => url).join(',') }
    const cairn = async (line: string): Promise<void> => {
      const { code, stderr } = await runCairn(line.split(' '), { folder, env })
      expect(code, stderr).toBe(0)
    }
    const publish = async (content: string): Promise<void> => {
      writeFileSync(join(folder, 'source'), content)
      await cairn('config set app.txt source')
      await eventually(() => expect(readFileSync(join(folder, 'copy'), 'utf8')).toBe(content))
    }
    const args = [...NODE_FLAGS, MAIN, 'config', 'watch', 'app.txt', '--to=copy']
    const watch = spawn(process.execPath, args, { cwd: folder, env, stdio: 'ignore' })
    const exited = once(watch, 'exit')
    try {
      await publish('first')
      cluster.servers[0]?.signal('SIGSTOP')
      await publish('second')
    } finally {
      watch.kill('SIGKILL')
      await exited
    }
  },
)
