import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { connectSsh2 } from '../../../src/adapters/ssh/connect.ts'
import { NeedsOpenSsh } from '../../../src/adapters/ssh/needs-openssh.ts'
import { KeyFiles } from '../../../src/adapters/ssh/key-files.ts'
import { findKnownKeys } from '../../../src/adapters/ssh/known-hosts.ts'
import { connectOpenSsh } from '../../../src/adapters/ssh/openssh-remote.ts'
import { hasSshd, Sshd } from './sshd.ts'

/**
 * A title, whether the login succeeds, the content of known_hosts, and client options.
 * HOST is the server's name, KEY its key, CA the signer of its certificate, OTHER and RSA are
 * unrelated keys, and DIR is the test directory.
 * Cases with CA connect to the server that has a certificate.
 */
type Case = readonly [title: string, isAccepted: boolean, knownHosts: string, ...options: string[]]

const STRICT = 'StrictHostKeyChecking yes'
const CASES: readonly Case[] = [
  ['known key', true, 'HOST KEY', STRICT],
  ['new host', true, ''],
  ['new host, strict', false, '', STRICT],
  ['changed key', false, 'HOST OTHER'],
  ['only another key type is known', false, 'HOST RSA'],
  ['known key beside stale keys', true, 'HOST RSA\nHOST OTHER\nHOST KEY', STRICT],
  ['known key, tab', true, 'HOST\tKEY', STRICT],
  ['changed key, tab', false, 'HOST\tOTHER'],
  ['changed key, indented with several spaces', false, '  HOST   OTHER'],
  ['changed key, CRLF', false, 'HOST OTHER\r'],
  ['changed key after a malformed line', false, 'nonsense\nHOST OTHER'],
  ['known key, hashed', true, 'HASHED KEY', STRICT],
  ['changed key, hashed', false, 'HASHED OTHER'],
  ['another key type, hashed', false, 'HASHED RSA'],
  ['changed key, wildcard', false, '* OTHER'],
  ['negated pattern', false, '*,!HOST,!127.0.0.1 KEY', STRICT],
  ['known without the port', true, '127.0.0.1 KEY', STRICT],
  ['changed key, but known without the port', false, 'HOST RSA\n127.0.0.1 KEY'],
  ['HostKeyAlias', true, 'alias KEY', STRICT, 'HostKeyAlias alias'],
  ['HostKeyAlias ignores the address', false, '127.0.0.1 KEY', STRICT, 'HostKeyAlias alias'],
  ['@revoked', false, 'HOST KEY\n@revoked * KEY'],
  ['@revoked, tab', false, 'HOST KEY\n@revoked *\tKEY'],
  ['@revoked for another key', true, 'HOST KEY\n@revoked * OTHER', STRICT],
  ['@revoked authority', false, '* KEY\n@revoked * CA'],
  ['@cert-authority', true, '@cert-authority * CA', STRICT],
  ['@cert-authority beside a stale key', true, '* OTHER\n@cert-authority * CA', STRICT],
  ['@cert-authority that did not sign', false, '@cert-authority * OTHER', STRICT],
  ['RevokedHostKeys', false, 'HOST KEY', 'RevokedHostKeys DIR/host_ed25519.pub'],
  ['RevokedHostKeys for another key', true, 'HOST KEY', 'RevokedHostKeys DIR/other.pub'],
  ['RevokedHostKeys is missing', false, 'HOST KEY', 'RevokedHostKeys DIR/missing'],
  ['KnownHostsCommand, known key', true, '', STRICT, 'KnownHostsCommand /bin/echo HOST KEY'],
  ['KnownHostsCommand, changed key', false, '', 'KnownHostsCommand /bin/echo HOST OTHER'],
  ['no user file', false, '', 'UserKnownHostsFile none', 'GlobalKnownHostsFile DIR/known_hosts'],
  [
    'changed key in the global file',
    false,
    'HOST RSA',
    'UserKnownHostsFile /dev/null',
    'GlobalKnownHostsFile DIR/known_hosts',
  ],
  ['changed key, space in the path', false, 'HOST OTHER', 'UserKnownHostsFile "DIR/known hosts"'],
  ['HostKeyAlgorithms excludes the key', false, 'HOST KEY', 'HostKeyAlgorithms rsa-sha2-512'],
  [
    'HostKeyAlgorithms allows only certificates',
    true,
    '@cert-authority * CA',
    STRICT,
    'HostKeyAlgorithms ssh-ed25519-cert-v01@openssh.com',
  ],
]

const noSecret = (): Promise<undefined> => Promise.resolve(undefined)

/** Connects as `cairn deploy` does without a terminal. */
async function cairnAccepts(configFile: string): Promise<boolean> {
  try {
    const options = { promptSecret: noSecret, keys: new KeyFiles(noSecret), configFile }
    const remote = await connectSsh2('there', options).catch((error: unknown) => {
      if (error instanceof NeedsOpenSsh) return connectOpenSsh('there', configFile, false)
      throw error
    })
    remote[Symbol.dispose]()
    return true
  } catch {
    return false
  }
}

function sshAccepts(configFile: string): boolean {
  return spawnSync('ssh', ['-F', configFile, '-o', 'BatchMode=yes', 'there', 'true']).status === 0
}

describe.skipIf(!hasSshd())(
  'host keys (skipped without sshd: apt-get install openssh-server)',
  () => {
    let sshd: Sshd
    /** Has the same host key as `sshd`, and a certificate for it. */
    let certified: Sshd
    let values: Readonly<Record<string, string>> = {}

    beforeAll(async () => {
      sshd = await Sshd.start()
      sshd.makeKey('ca', 'ed25519')
      const sign = ['-q', '-s', sshd.path('ca'), '-h', '-I', 'test', '-n', '127.0.0.1']
      execFileSync('ssh-keygen', [...sign, sshd.path('host_ed25519.pub')])
      certified = await Sshd.start([], () => [
        `HostKey ${sshd.path('host_ed25519')}`,
        `HostCertificate ${sshd.path('host_ed25519-cert.pub')}`,
      ])
      certified.trust(sshd)
      sshd.makeKey('other', 'ed25519')
      sshd.makeKey('rsa', 'rsa')
      sshd.setKnownHosts(sshd.lineOf('ed25519'))
      execFileSync('ssh-keygen', ['-H', '-f', sshd.path('known_hosts')], { stdio: 'ignore' })
      const fields = (file: string, count: number): string =>
        readFileSync(sshd.path(file), 'utf8').split(' ', count).join(' ')
      values = {
        HOST: `[127.0.0.1]:${sshd.port}`,
        HASHED: fields('known_hosts', 1),
        KEY: fields('host_ed25519.pub', 2),
        CA: fields('ca.pub', 2),
        OTHER: fields('other.pub', 2),
        RSA: fields('rsa.pub', 2),
        DIR: sshd.directory,
      }
    })
    afterAll(() => Promise.all([sshd, certified].map((server) => server[Symbol.asyncDispose]())))

    const expand = (text: string): string =>
      text.replaceAll(/\b[A-Z]+\b/g, (name) => values[name] ?? name)

    /** Resets the known_hosts files and returns the path of the client configuration. */
    function prepare(knownHosts: string, options: readonly string[]): string {
      for (const file of ['known_hosts', 'known hosts']) {
        writeFileSync(sshd.path(file), `${expand(knownHosts)}\n`)
      }
      const port = knownHosts.endsWith(' CA') ? certified.port : sshd.port
      return sshd.configFile([
        `Port ${port}`,
        ...options.map(expand),
        'StrictHostKeyChecking accept-new',
      ])
    }

    test.for(CASES)(
      '%s: accepted is %s, as with ssh',
      async ([, isAccepted, known, ...options]) => {
        const ssh = sshAccepts(prepare(known, options))
        const cairn = await cairnAccepts(prepare(known, options))
        expect({ ssh, cairn }).toEqual({ ssh: isAccepted, cairn: isAccepted })
        if (!isAccepted)
          expect(readFileSync(sshd.path('known_hosts'), 'utf8')).toBe(`${expand(known)}\n`)
      },
    )

    test.each([
      ['ssh2', 'CheckHostIP no'],
      ['the ssh program', 'CheckHostIP yes'],
    ])('%s refuses a changed key even with StrictHostKeyChecking no', async (_, option) => {
      const options = ['StrictHostKeyChecking no', option]
      expect(await cairnAccepts(prepare('', options))).toBe(true)
      expect(await cairnAccepts(prepare('HOST OTHER', options))).toBe(false)
    })

    test.each([
      ['ask', true],
      ['yes', false],
    ])('StrictHostKeyChecking %s: a prompt for a new key is %s', async (value, isConfirmable) => {
      const configFile = prepare('', [`StrictHostKeyChecking ${value}`])
      const options = { promptSecret: noSecret, keys: new KeyFiles(noSecret), configFile }
      await expect(connectSsh2('there', options)).rejects.toMatchObject({ isConfirmable })
    })

    test('a missing ssh-keygen is an error, not an empty known_hosts', async () => {
      vi.stubEnv('PATH', sshd.directory)
      const search = findKnownKeys('there', [sshd.path('known_hosts')])
      vi.unstubAllEnvs()
      await expect(search).rejects.toThrow('cannot search known_hosts')
    })
  },
)
