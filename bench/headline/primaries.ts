/** Servers of one zone that sync each signed update to disk, and Knot DNS as their secondary. */
import { Resolver } from 'node:dns/promises'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { freeHttpPort } from '../../test/support/free-port.ts'
import type { Key } from '../../test/support/update-diff/messages.ts'
import { APEX } from '../../test/support/update-diff/zone.ts'
import { BenchProcess, CLIENT_CORE, findFreePort, run, SERVER_CORE } from '../process.ts'

const PEER_KEY: Key = { name: 'k.', secret: Buffer.alloc(32, 7).toString('base64') }

export interface Primary {
  readonly name: string
  readonly port: number
  readonly key: Key
  /** Returns the command that starts the server, which notifies the given port of loopback. */
  readonly command: (secondary?: number) => readonly string[]
}

export async function lookUp(port: number, name: string): Promise<string | undefined> {
  const resolver = new Resolver({ timeout: 50, tries: 1 })
  resolver.setServers([`127.0.0.1:${port}`])
  return (await resolver.resolve4(name).catch(() => []))[0]
}

/** Starts a server, and waits for its first answer from the zone. */
export function startServing(
  { name, port, command }: Omit<Primary, 'key'>,
  cores: readonly number[],
  secondary?: number,
): Promise<BenchProcess> {
  const isReady = async (): Promise<boolean> => (await lookUp(port, `ns.${APEX}`)) !== undefined
  return BenchProcess.start({ name, command: command(secondary), cores, isReady })
}

function makeHome(folder: string, zone?: string): string {
  const home = mkdtempSync(`${folder}/primary-`)
  if (zone !== undefined) writeFileSync(`${home}/records`, zone)
  return home
}

export async function prepareCairn(
  name: string,
  program: string,
  folder: string,
  zone: string,
): Promise<Primary> {
  const [home, port, http] = [makeHome(folder, zone), await findFreePort(), await freeHttpPort()]
  const flags = [
    '--config=/dev/null',
    `--server.data-dir=${home}/data`,
    `--dns.zones-dir=${home}`,
    `--http.port=${http}`,
    `--dns.port=${port}`,
    '--dns.workers=1',
    '--server.drain=0s',
  ]
  // The systemd unit sets a compile cache too.
  const words = ['env', `NODE_COMPILE_CACHE=${home}/v8`, program, 'server', ...flags]
  const url = `http://127.0.0.1:${http}`
  const isReady = async (): Promise<boolean> => (await fetch(`${url}/readyz`)).ok
  const cores = [SERVER_CORE, CLIENT_CORE]
  await using _ = await BenchProcess.start({ name, command: words, cores, isReady })
  await run([program, 'record', 'import', `${home}/records`, `--server=${url}`])
  const file = await run([program, 'zone', 'key', 'add', APEX, 'k', `--server=${url}`])
  const key = { name: 'k.', secret: /secret "(.*)"/.exec(file)?.[1] ?? '' }
  const command: Primary['command'] = (secondary) =>
    secondary === undefined ? words : [...words, `--dns.secondaries=127.0.0.1:${secondary}`]
  return { name, port, key, command }
}

export async function prepareBind(program: string, folder: string, zone: string): Promise<Primary> {
  const [home, port] = [makeHome(folder, zone), await findFreePort()]
  const command: Primary['command'] = (secondary) => {
    const settings = `options {
      directory "${home}"; pid-file none; session-keyfile none; recursion no; dnssec-validation no;
      listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; }; allow-transfer { 127.0.0.1; };
      notify explicit; notify-delay 0;
      ${secondary === undefined ? '' : `also-notify { 127.0.0.1 port ${secondary}; };`}
    };
    controls { };
    key k { algorithm hmac-sha256; secret "${PEER_KEY.secret}"; };
    zone "${APEX}" { type primary; file "records"; allow-update { key k; }; };`
    writeFileSync(`${home}/conf`, settings)
    return [program, '-g', '-c', `${home}/conf`]
  }
  return { name: 'BIND', port, key: PEER_KEY, command }
}

/** Without a zone, Knot is the secondary of the port that its command is given. */
export async function prepareKnot(
  program: string,
  folder: string,
  zone?: string,
): Promise<Primary> {
  const [home, port] = [makeHome(folder, zone), await findFreePort()]
  const command: Primary['command'] = (other) => {
    const settings = [
      `server:\n rundir: ${home}\n listen: 127.0.0.1@${port}\n udp-workers: 1\n tcp-workers: 1`,
      `database:\n storage: ${home}`,
      `key:\n- id: k\n  algorithm: hmac-sha256\n  secret: ${PEER_KEY.secret}`,
      `remote:\n- id: other\n  address: 127.0.0.1@${other ?? port}`,
      'acl:\n- id: update\n  key: k\n  action: update',
      '- id: local\n  address: 127.0.0.1\n  action: [transfer, notify]',
      `zone:\n- domain: ${APEX}\n  file: ${home}/records\n  zonefile-sync: -1`,
      '  acl: [update, local]',
      other === undefined ? '' : `  ${zone === undefined ? 'master' : 'notify'}: other\n`,
    ]
    writeFileSync(`${home}/conf`, settings.join('\n'))
    return [program, '-c', `${home}/conf`]
  }
  return { name: 'Knot DNS', port, key: PEER_KEY, command }
}
