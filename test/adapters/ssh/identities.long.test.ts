import { execFileSync } from 'node:child_process'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { connectSsh2 } from '../../../src/adapters/ssh/connect.ts'
import { NeedsOpenSsh } from '../../../src/adapters/ssh/needs-openssh.ts'
import { KeyFiles } from '../../../src/adapters/ssh/key-files.ts'
import { connectOpenSsh } from '../../../src/adapters/ssh/openssh-remote.ts'
import { readHostConfig } from '../../../src/adapters/ssh/ssh-config.ts'
import { hasSshd, Sshd } from './sshd.ts'

const NOTICE = '(skipped without sshd: apt-get install openssh-server)'
const real = test.skipIf(!hasSshd())
const promptSecret = (): Promise<undefined> => Promise.resolve(undefined)

function connect(configFile: string): ReturnType<typeof connectSsh2> {
  return connectSsh2('there', { promptSecret, keys: new KeyFiles(promptSecret), configFile })
}

real(`paths may contain spaces, tokens and variables ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  vi.stubEnv('KEY_DIR', sshd.directory)
  onTestFinished(() => void vi.unstubAllEnvs())
  renameSync(sshd.path('id'), sshd.path('my key 127.0.0.1'))
  using remote = await connect(sshd.configFile(['IdentityFile "${KEY_DIR}/my key %h"']))
  expect((await remote.run('echo hello')).stdout).toBe('hello\n')
  const file = sshd.configFile(['IdentityAgent $KEY_DIR', 'IdentityFile /keys/%C'])
  expect(await readHostConfig('there', file)).toMatchObject({
    agent: sshd.directory,
    hasOtherKeys: true,
  })
})

real(`a PKCS#8 key is left to the ssh program ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  execFileSync('ssh-keygen', ['-q', '-t', 'ecdsa', '-m', 'PKCS8', '-N', '', '-f', sshd.path('p8')])
  writeFileSync(sshd.path('authorized_keys'), readFileSync(sshd.path('p8.pub')))
  const file = sshd.configFile([`IdentityFile ${sshd.path('p8')}`])
  await expect(connect(file)).rejects.toBeInstanceOf(NeedsOpenSsh)
  using remote = await connectOpenSsh('there', file, false)
  expect((await remote.run('echo hello')).stdout).toBe('hello\n')
})
