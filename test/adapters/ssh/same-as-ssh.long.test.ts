/** Wherever `ssh` logs in, deploy does too, and the servers reject no more of its attempts. */

import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { once } from 'node:events'
import { userInfo } from 'node:os'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { connectSsh2 } from '../../../src/adapters/ssh/connect.ts'
import { KeyFiles } from '../../../src/adapters/ssh/key-files.ts'
import { NeedsOpenSsh } from '../../../src/adapters/ssh/needs-openssh.ts'
import { connectOpenSsh } from '../../../src/adapters/ssh/openssh-remote.ts'
import { eventually } from '../../support/eventually.ts'
import { hasSshd, Sshd } from './sshd.ts'

const promptSecret = () => Promise.resolve(undefined)

/** Starts an agent, runs `ssh-add` with each list of arguments, and returns the client's option. */
async function agentWith(sshd: Sshd, ...additions: string[][]) {
  const socket = sshd.path('agent')
  const agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' })
  onTestFinished(async () => {
    agent.kill()
    await once(agent, 'exit')
  })
  await eventually(() => expect(existsSync(socket)).toBe(true))
  const options = { cwd: sshd.directory, env: { ...process.env, SSH_AUTH_SOCK: socket } }
  for (const args of additions) execFileSync('ssh-add', ['-q', ...args], options)
  return `IdentityAgent ${socket}`
}

function wrongKeys(sshd: Sshd, type = 'ed25519') {
  const names = ['k1', 'k2', 'k3']
  for (const name of names) sshd.makeKey(name, type)
  return names.map((name) => `IdentityFile ${sshd.path(name)}`)
}

/** Makes a key that only its certificate authorizes, and removes the authorized key. */
function certifiedKey(sshd: Sshd) {
  sshd.makeKey('user', 'ed25519')
  const signing = ['-q', '-s', sshd.path('ca'), '-I', 'operator', '-n', userInfo().username]
  execFileSync('ssh-keygen', [...signing, sshd.path('user.pub')])
  rmSync(sshd.path('id'))
  return `IdentityFile ${sshd.path('user')}`
}

const throughItself = (sshd: Sshd) => [
  'Host hop',
  'HostName 127.0.0.1',
  `Port ${sshd.port}`,
  'Host there',
  'ProxyJump hop',
]

/** A title, the client that must be chosen, and a function that returns the client's options. */
const CASES = [
  ['wrong key files first', 'ssh2', async (sshd: Sshd) => wrongKeys(sshd, 'ecdsa')],
  [
    'a key file named twice',
    'ssh2',
    async (sshd: Sshd) => [...wrongKeys(sshd), `IdentityFile ${sshd.directory}/./k1`],
  ],
  [
    'wrong keys both in the agent and in files',
    'ssh2',
    async (sshd: Sshd) => [...wrongKeys(sshd), await agentWith(sshd, ['k1', 'k2', 'k3'])],
  ],
  ['a jump host', 'ssh2', async (sshd: Sshd) => [...wrongKeys(sshd), ...throughItself(sshd)]],
  [
    'wrong keys of a type that the client excludes',
    'ssh',
    async (sshd: Sshd) => [...wrongKeys(sshd, 'ecdsa'), 'PubkeyAcceptedAlgorithms ssh-ed25519'],
  ],
  ['an option that Cairn does not know', 'ssh', async () => ['ForwardAgent yes']],
  ['a cipher that ssh2 has', 'ssh2', async () => ['Ciphers aes256-ctr', 'MACs hmac-sha2-512']],
  ['a MAC that ssh2 lacks', 'ssh', async () => ['Ciphers aes256-ctr', 'MACs umac-128@openssh.com']],
  ['a certificate', 'ssh', async (sshd: Sshd) => [certifiedKey(sshd)]],
  [
    'a certificate in the agent',
    'ssh',
    async (sshd: Sshd) => {
      certifiedKey(sshd)
      return [await agentWith(sshd, ['user'])]
    },
  ],
  [
    'a certificate and a jump host',
    'ssh',
    async (sshd: Sshd) => [certifiedKey(sshd), ...throughItself(sshd)],
  ],
  [
    'an agent key that is limited to the host',
    'ssh',
    async (sshd: Sshd) => {
      sshd.setKnownHosts(sshd.lineOf('ed25519'), sshd.lineOf('ed25519', 'there'))
      const agent = await agentWith(sshd, ['-H', 'known_hosts', '-h', 'there', 'id'])
      rmSync(sshd.path('id'))
      return [agent]
    },
  ],
  [
    'a proxy command',
    'ssh',
    async (sshd: Sshd) => [
      ...throughItself(sshd).slice(0, -1),
      `ProxyCommand ssh -F ${sshd.path('ssh_config')} -W %h:%p hop`,
    ],
  ],
] as const

async function startSshd() {
  const sshd = await Sshd.start(['ed25519'], (server) => {
    server.makeKey('ca', 'ed25519')
    return ['LogLevel VERBOSE', `TrustedUserCAKeys ${server.path('ca.pub')}`]
  })
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  return sshd
}

test.skipIf(!hasSshd()).each(CASES)('%s: logs in with %s', async (_title, expected, configure) => {
  await using sshd = await startSshd()
  const configFile = sshd.configFile(await configure(sshd))
  await promisify(execFile)('ssh', ['-F', configFile, '-o', 'BatchMode=yes', 'there', 'true'])
  const failuresOfSsh = sshd.failedAttempts

  let client = 'ssh2'
  const options = { promptSecret, keys: new KeyFiles(promptSecret), configFile }
  const remote = await connectSsh2('there', options).catch((error) => {
    if (!(error instanceof NeedsOpenSsh)) throw error
    client = 'ssh'
    return connectOpenSsh('there', configFile, false)
  })
  const { stdout } = await remote.run('echo hello')
  remote[Symbol.dispose]()
  // ssh closes its master connection in the background, and needs the configuration file for that.
  await eventually(() => expect(spawnSync('pgrep', ['-f', configFile]).status).toBe(1))
  expect(stdout).toBe('hello\n')
  expect(client).toBe(expected)
  expect(sshd.failedAttempts - failuresOfSsh).toBeLessThanOrEqual(failuresOfSsh)
})

test.skipIf(!hasSshd())('no key is offered if the client has turned keys off', async () => {
  await using sshd = await startSshd()
  const configFile = sshd.configFile([...wrongKeys(sshd), 'PubkeyAuthentication no'])
  const options = { promptSecret, keys: new KeyFiles(promptSecret), configFile }
  await expect(connectSsh2('there', options)).rejects.toThrow('authentication failed')
  expect(sshd.failedAttempts).toBe(0)
})

test.skipIf(!hasSshd())('a MAC that the client excludes is not used', async () => {
  await using sshd = await Sshd.start(['ed25519'], () => ['Ciphers aes128-ctr', 'MACs hmac-sha1'])
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  const configFile = sshd.configFile(['MACs hmac-sha2-512-etm@openssh.com'])
  const options = { promptSecret, keys: new KeyFiles(promptSecret), configFile }
  await expect(connectSsh2('there', options)).rejects.toThrow('no matching')
})

test.skipIf(!hasSshd())(
  'an open master is used and left open, despite a RemoteCommand',
  async () => {
    await using sshd = await startSshd()
    const configFile = sshd.configFile([`ControlPath ${sshd.path('master')}`, 'RemoteCommand tmux'])
    const master = spawn('ssh', ['-F', configFile, '-oRemoteCommand=none', '-MN', 'there'])
    onTestFinished(() => void master.kill())
    await eventually(() => expect(existsSync(sshd.path('master'))).toBe(true))
    rmSync(sshd.path('authorized_keys'))

    const options = { promptSecret, keys: new KeyFiles(promptSecret), configFile }
    await expect(connectSsh2('there', options)).rejects.toThrow(NeedsOpenSsh)
    for (let i = 0; i < 2; i++) {
      using remote = await connectOpenSsh('there', configFile, false)
      expect(await remote.run('echo hello')).toMatchObject({ stdout: 'hello\n' })
    }
  },
)
