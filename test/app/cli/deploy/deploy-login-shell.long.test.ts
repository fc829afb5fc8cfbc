import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { connectSsh2 } from '../../../../src/adapters/ssh/connect.ts'
import { KeyFiles } from '../../../../src/adapters/ssh/key-files.ts'
import { DeployHost } from '../../../../src/app/cli/deploy/host.ts'
import { SudoPasswords } from '../../../../src/app/cli/deploy/sudo.ts'
import { hasSshd, Sshd } from '../../../adapters/ssh/sshd.ts'

const SHELLS = ['/bin/sh', '/bin/tcsh', '/usr/bin/fish'].filter((path) => existsSync(path))

/** Resembles the output of the deploy script, and lacks the final line break. */
const NOISE = String.raw`printf 'Now using node v20.1.0\npackage=1\nend failed\nfailed logins: 0'`

/** Stand-ins for an ordinary user whose sudo password is "secret". */
const PROGRAMS = {
  id: 'echo 1000',
  sudo: '[ "$2" = -S ] && read -r password && [ "$password" = secret ] && shift 4 && exec "$@"',
}

const SCRIPT = `case $1 in
  look) echo machine=x86_64; echo end ;;
  members) echo '[{"name":"a"}]' ;;
  lock) echo locked; cat >/dev/null ;;
  switch) printf '%s\\n' "$2" 'end done' ;;
  put) echo "received $(wc -c) bytes" >&2; exit 1 ;;
esac
`

/** Starts an sshd that runs `login` in place of the login shell. */
async function startSshd(login: string): Promise<Sshd> {
  const sshd = await Sshd.start(['ed25519'], (server) => [
    `ForceCommand ${server.path('bin/login')}`,
  ])
  const programs = {
    ...PROGRAMS,
    login: `export HOME=${sshd.directory} PATH=${sshd.path('bin')}:$PATH\n${login}`,
  }
  mkdirSync(sshd.path('bin'))
  for (const [name, text] of Object.entries(programs)) {
    writeFileSync(sshd.path(`bin/${name}`), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  }
  sshd.setKnownHosts(sshd.lineOf('ed25519'))
  return sshd
}

const askSecret = (): Promise<string> => Promise.resolve('secret')

async function openHost(sshd: Sshd): Promise<DeployHost> {
  const options = {
    promptSecret: askSecret,
    keys: new KeyFiles(askSecret),
    configFile: sshd.configFile(),
  }
  return DeployHost.open(
    'there',
    await connectSsh2('there', options),
    SCRIPT,
    new SudoPasswords(askSecret),
  )
}

describe.skipIf(!hasSshd())(
  'login shells (skipped without sshd: apt-get install openssh-server)',
  () => {
    test.each(SHELLS)(
      '%s with a greeting and a farewell does not corrupt output',
      async (shell) => {
        const noise = `${NOISE}; ${NOISE} >&2`
        await using sshd = await startSshd(
          `${noise}; ${shell} -c "$SSH_ORIGINAL_COMMAND"; code=$?; ${noise}; exit $code`,
        )
        using host = await openHost(sshd)
        expect(host.address).toBe('127.0.0.1')
        expect(await host.inspect()).toMatchObject({ machine: 'x86_64', debianPackage: undefined })
        expect(await host.members()).toMatchObject([{ name: 'a' }])
        const lines: string[] = []
        const user = String.raw`CORP\o'neil!@laptop`
        await host.lock(user, (line) => lines.push(line))
        expect(await host.activate('switch', user, (line) => lines.push(line))).toBe('done')
        expect(lines).toEqual([user])
        await expect(host.upload(Buffer.alloc(100_000), '')).rejects.toThrow(
          /^received 100000 bytes$/,
        )
      },
    )

    test('an account without a shell fails with the message of the server', async () => {
      await using sshd = await startSshd('echo Please log in as admin.')
      await expect(openHost(sshd)).rejects.toThrow('cannot run commands (Please log in as admin.)')
    })

    test('a value that is not an IP address is not used as the address', async () => {
      await using sshd = await startSshd(
        'SSH_CONNECTION="UNKNOWN 65535 UNKNOWN 65535" sh -c "$SSH_ORIGINAL_COMMAND"',
      )
      using host = await openHost(sshd)
      expect(host.address).toBe('')
    })
  },
)
