import { execFileSync } from 'node:child_process'
import { readFileSync, renameSync } from 'node:fs'
import { userInfo } from 'node:os'
import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { connectSsh2, UnknownHostKey } from '../../../src/adapters/ssh/connect.ts'
import { NeedsOpenSsh } from '../../../src/adapters/ssh/needs-openssh.ts'
import { fingerprintOf, addKnownHost } from '../../../src/adapters/ssh/known-hosts.ts'
import { KeyFiles } from '../../../src/adapters/ssh/key-files.ts'
import { connectOpenSsh } from '../../../src/adapters/ssh/openssh-remote.ts'
import { hasSshd, Sshd } from './sshd.ts'

const NOTICE = '(skipped without sshd: apt-get install openssh-server)'
const real = test.skipIf(!hasSshd())

const noSecret = (): Promise<undefined> => Promise.resolve(undefined)

const failOnPrompt = (): never => {
  throw new Error('unexpected prompt for a secret')
}

function connect(sshd: Sshd, more: readonly string[] = [], askSecret = noSecret) {
  return connectSsh2('there', {
    promptSecret: askSecret,
    keys: new KeyFiles(askSecret),
    configFile: sshd.configFile(more),
  })
}

async function runEcho(sshd: Sshd, more: readonly string[] = [], askSecret = noSecret) {
  using remote = await connect(sshd, more, askSecret)
  return (await remote.run('echo hello')).stdout
}

real.each(['ssh2', 'ssh'] as const)(
  `%s: commands have input, output, lines and an exit code ${NOTICE}`,
  async (kind) => {
    await using sshd = await Sshd.start()
    sshd.setKnownHosts(sshd.lineOf('ed25519'))
    const configFile = sshd.configFile()
    using remote =
      kind === 'ssh'
        ? await connectOpenSsh('there', configFile, false)
        : await connectSsh2('there', {
            promptSecret: noSecret,
            keys: new KeyFiles(noSecret),
            configFile,
          })
    const lines: string[] = []
    const onLine = (line: string): number => lines.push(line)
    const ended = await remote.run('cat; echo bad >&2; exit 3', { input: 'one\ntwo\n', onLine })
    expect(ended).toEqual({ code: 3, stdout: 'one\ntwo\n', stderr: 'bad\n' })
    expect(lines).toEqual(['one', 'two'])
    const large = Buffer.alloc(5_000_000, 'x')
    expect((await remote.run('wc -c', { input: large })).stdout.trim()).toBe('5000000')
    // The command reads nothing and exits before all input is sent.
    expect((await remote.run('exit 4', { input: large })).code).toBe(4)
    const input = new PassThrough()
    const open = remote.run('echo ready; cat', { input, onLine: () => input.end('end') })
    expect(await open).toMatchObject({ code: 0, stdout: 'ready\nend' })
    expect((await remote.run('kill -9 $$')).code).toBe(255)
  },
)

real(`an unknown key is rejected until it is confirmed ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  const refused = await runEcho(sshd).catch((error: unknown) => error)
  if (!(refused instanceof UnknownHostKey)) throw refused
  const { config, key } = refused
  const print = execFileSync('ssh-keygen', ['-lf', sshd.path('host_ed25519.pub')], {
    encoding: 'utf8',
  })
  expect(print).toContain(fingerprintOf(key))
  // No trailing newline, as some editors save files.
  sshd.setKnownHosts('other ssh-ed25519 AAAA')
  await addKnownHost({ ...config, isHashed: true }, key)
  expect(readFileSync(sshd.path('known_hosts'), 'utf8')).not.toContain(String(sshd.port))
  expect(await runEcho(sshd)).toBe('hello\n')
})

real(`StrictHostKeyChecking accept-new saves a new key automatically ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  expect(await runEcho(sshd, ['StrictHostKeyChecking accept-new'])).toBe('hello\n')
  expect(readFileSync(sshd.path('known_hosts'), 'utf8')).toBe(
    sshd.lineOf('ed25519').replace(' host_ed25519', ''),
  )
})

real(`known_hosts matches plain, hashed, wildcard and portless entries ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  execFileSync('ssh-keygen', ['-H', '-f', sshd.path('known_hosts')], { stdio: 'ignore' })
  expect(readFileSync(sshd.path('known_hosts'), 'utf8')).toMatch(/^\|1\|/)
  expect(await runEcho(sshd)).toBe('hello\n')
  for (const name of ['127.0.0.1', '[127.0.0.*]:*', `x,[127.0.0.1]:${sshd.port}`]) {
    sshd.setKnownHosts(sshd.lineOf('ed25519', name))
    expect(await runEcho(sshd)).toBe('hello\n')
  }
})

real(`negotiates the host key type that is listed in known_hosts ${NOTICE}`, async () => {
  await using sshd = await Sshd.start(['ed25519', 'ecdsa', 'rsa'])
  for (const type of ['rsa', 'ecdsa']) {
    sshd.setKnownHosts(sshd.lineOf(type))
    expect(await runEcho(sshd)).toBe('hello\n')
  }
})

real(`changed and revoked keys are rejected before login ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  const address = `[127.0.0.1]:${sshd.port}`
  const other = sshd.makeKey('other', 'ed25519')
  sshd.setKnownHosts('# mine\n', `${address} ${other}`)
  const file = sshd.path('known_hosts')
  for (const more of [[], ['StrictHostKeyChecking no']]) {
    await expect(runEcho(sshd, more, failOnPrompt)).rejects.toThrow(
      `the host key of ${address} has changed (${file}:2), possibly due to an attack. If the host was reinstalled, run: ssh-keygen -R '${address}' -f ${file}`,
    )
  }
  sshd.setKnownHosts(sshd.lineOf('ed25519'), `@revoked ${sshd.lineOf('ed25519', '*')}`)
  await expect(runEcho(sshd, [], failOnPrompt)).rejects.toThrow(`${address} is revoked (${file}:2)`)
})

real(`a key with a passphrase, and a key that the server rejects ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  execFileSync('ssh-keygen', ['-q', '-p', '-N', 'secret', '-f', sshd.path('id')])
  const answers = ['wrong', 'secret']
  const prompts: string[] = []
  const answerPrompt = (prompt: string): Promise<string | undefined> => {
    prompts.push(prompt)
    return Promise.resolve(answers.shift())
  }
  expect(await runEcho(sshd, [], answerPrompt as typeof noSecret)).toBe('hello\n')
  const question = `Passphrase for ${sshd.path('id')} (leave empty to skip this key)`
  expect(prompts).toEqual([question, `Incorrect, try again. ${question}`])
  sshd.makeKey('stranger', 'ed25519')
  const unauthorized = [`IdentityFile ${sshd.path('stranger')}`]
  await expect(runEcho(sshd, unauthorized)).rejects.toThrow(
    /failed for \S+ on [\d.]+: tried \S+stranger, \S+id \(passphrase required\) .*--openssh/,
  )
})

real(`uses a key from ssh-agent ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  const socket = sshd.path('agent')
  const [, pid = ''] =
    /SSH_AGENT_PID=(\d+)/.exec(
      execFileSync('ssh-agent', ['-s', '-a', socket], { encoding: 'utf8' }),
    ) ?? []
  try {
    const use = [`IdentityAgent ${socket}`]
    renameSync(sshd.path('id'), sshd.path('moved'))
    await expect(runEcho(sshd, use)).rejects.toThrow('no SSH key found')
    const env = { ...process.env, SSH_AUTH_SOCK: socket }
    for (let i = 0; i < 6; i++) sshd.makeKey(`other${i}`, 'ed25519')
    for (const name of ['other0', 'other1', 'other2', 'other3', 'other4', 'other5', 'moved']) {
      execFileSync('ssh-add', ['-q', sshd.path(name)], { env })
    }
    // The server allows six attempts, so the key of the configured file is tried first.
    expect(await runEcho(sshd, use)).toBe('hello\n')
    expect(await runEcho(sshd, [...use, 'IdentitiesOnly yes'])).toBe('hello\n')
    renameSync(sshd.path('id.pub'), sshd.path('moved.pub'))
    const only = [...use, 'IdentitiesOnly yes']
    await expect(runEcho(sshd, only)).rejects.toThrow('no SSH key found')
  } finally {
    process.kill(Number(pid))
  }
})

real(`connects through two jump hosts with different keys ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  await using first = await Sshd.start()
  await using second = await Sshd.start()
  const hosts = [first, second].flatMap(({ port }, i) => {
    return [`Host hop${i}`, 'HostName 127.0.0.1', `Port ${port}`]
  })
  for (const hop of [first, second]) hop.trust(sshd)
  const more = [...hosts, 'Host there', 'ProxyJump hop0,hop1']
  sshd.setKnownHosts(sshd.lineOf('ed25519'), first.lineOf('ed25519'))
  await expect(runEcho(sshd, more)).rejects.toThrow(
    `[127.0.0.1]:${second.port} is not in known_hosts`,
  )
  sshd.setKnownHosts(...[sshd, first, second].map((host) => host.lineOf('ed25519')))
  expect(await runEcho(sshd, more)).toBe('hello\n')
  // The first hop may be configured in the settings of the second.
  const own = [...hosts, 'ProxyJump hop0', 'Host there', 'ProxyJump hop1']
  expect(await runEcho(sshd, own)).toBe('hello\n')
  const circle = [...hosts, 'ProxyJump there', 'Host there', 'ProxyJump hop1']
  await expect(runEcho(sshd, circle)).rejects.toThrow('the ProxyJump hosts form a loop')
})

real(`a jump host that no URI can express is left to ssh ${NOTICE}`, async () => {
  await using sshd = await Sshd.start()
  await using hop = await Sshd.start()
  hop.trust(sshd)
  sshd.setKnownHosts(sshd.lineOf('ed25519'), hop.lineOf('ed25519'))
  const through = (user: string) => ['Host there', `ProxyJump ${user}@127.0.0.1:${hop.port}`]
  expect(await runEcho(sshd, through(userInfo().username))).toBe('hello\n')
  await expect(runEcho(sshd, through('%r'))).rejects.toThrow(NeedsOpenSsh)
  for (const user of ['jo@corp.example', 'jo+ops']) {
    await expect(runEcho(sshd, through(user))).rejects.toThrow(`failed for ${user} on 127.0.0.1`)
  }
})

real(`an upload survives the server's key exchanges ${NOTICE}`, async () => {
  await using sshd = await Sshd.start(['ed25519'], () => ['RekeyLimit 256K'])
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  using remote = await connect(sshd)
  const { stdout } = await remote.run('wc -c', { input: Buffer.alloc(8_000_000, 'x') })
  expect(stdout.trim()).toBe('8000000')
})

real(`commands follow each other at the server's limit of sessions ${NOTICE}`, async () => {
  await using sshd = await Sshd.start(['ed25519'], () => ['MaxSessions 1'])
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  using remote = await connect(sshd)
  for (let i = 0; i < 5; i++) expect(await remote.run('true')).toMatchObject({ code: 0 })
  const input = new PassThrough()
  const open = remote.run('cat', { input })
  const refused = await remote.run('true')
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('MaxSessions') })
  input.end()
  await open
})
