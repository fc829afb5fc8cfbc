import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'

export const RELAY = '127.77.0.10'
export const SECONDARIES = { bind: '127.77.0.11', knot: '127.77.0.12' } as const

/** Plays the secondaries' one primary, and passes each request to the member that `pick` names. */
export function startRelay(port: number, pick: () => string): void {
  const tcp = createServer((client) => {
    const member = connect({ host: pick(), port, localAddress: client.remoteAddress ?? RELAY })
    client.on('error', () => member.destroy())
    member.on('error', () => client.destroy())
    client.pipe(member).pipe(client)
  })
  tcp.listen(port, RELAY).unref()
  const udp = createSocket('udp4', (query, client) => {
    const socket = createSocket('udp4', (reply) => udp.send(reply, client.port, client.address))
    socket.send(query, port, pick())
    setTimeout(() => socket.close(), 2_000)
  })
  udp.bind(port, RELAY).unref()
}

/** Starts BIND and Knot with the given zone files as their copies. Returns their growing logs. */
export function startSecondaries(
  folder: string,
  port: number,
  zones: ReadonlyMap<string, string>,
  stack: AsyncDisposableStack,
): Readonly<Record<'bind' | 'knot', string>> {
  const logs = { bind: '', knot: '' }
  const programs = [
    ['bind', bindSettings, '/usr/sbin/named', '-g', '-n1'],
    ['knot', knotSettings, 'knotd'],
  ] as const
  for (const [name, settings, program, ...flags] of programs) {
    const home = `${folder}/${name}`
    mkdirSync(home)
    for (const [apex, text] of zones) writeFileSync(`${home}/${apex}zone`, text)
    writeFileSync(`${home}/conf`, settings(home, port, [...zones.keys()]))
    const child = spawn(program, [...flags, '-c', `${home}/conf`])
    child.stderr.on('data', (chunk: Buffer) => (logs[name] += chunk.toString()))
    stack.defer(() => void child.kill('SIGKILL'))
  }
  return logs
}

function bindSettings(home: string, port: number, zones: readonly string[]): string {
  const source = `type secondary; primaries { ${RELAY} port ${port}; };`
  return `options {
    directory "${home}"; pid-file none; session-keyfile none; masterfile-format text;
    listen-on port ${port} { ${SECONDARIES.bind}; }; listen-on-v6 { none; };
    transfer-source ${SECONDARIES.bind}; allow-notify { any; }; allow-transfer { any; };
    recursion no; notify no; dnssec-validation no; check-names secondary ignore;
    min-refresh-time 1; min-retry-time 1; serial-query-rate 1000;
  };
  controls { };
  ${zones.map((apex) => `zone "${apex}" { ${source} file "${apex}zone"; };`).join('\n')}`
}

function knotSettings(home: string, port: number, zones: readonly string[]): string {
  return `server:
  listen: ${SECONDARIES.knot}@${port}
  rundir: ${home}
database:
  storage: ${home}
log:
- target: stderr
  any: info
remote:
- id: cairn
  address: ${RELAY}@${port}
  via: ${SECONDARIES.knot}
acl:
- id: all
  address: 127.0.0.0/8
  action: [notify, transfer]
template:
- id: default
  storage: ${home}
  zonefile-sync: -1
  master: cairn
  acl: all
zone:
${zones.map((apex) => `- domain: ${apex}\n`).join('')}`
}
