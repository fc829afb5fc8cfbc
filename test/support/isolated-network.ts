import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectory, TestServer } from './server.ts'

/** Returns whether a server can run in its own network namespace with `programs` available. */
export function canIsolateNetwork(...programs: readonly string[]): boolean {
  const script =
    'ip link set lo up && ip addr add fd99::1/128 dev lo && ' +
    'for program in nsenter "$@"; do command -v "$program" || exit; done'
  const command = ['-n', '-m', 'sh', '-c', script, 'sh', ...programs]
  return process.getuid?.() === 0 && spawnSync('unshare', command).status === 0
}

/**
 * Runs a server on port 53 in its own network namespace, with an /etc/resolv.conf that points to
 * it, because glibc supports no other port. A non-loopback address is required because getent uses
 * AI_ADDRCONFIG.
 */
export class IsolatedNetwork implements AsyncDisposable {
  readonly server: TestServer

  constructor(server: TestServer) {
    this.server = server
  }

  static async start(): Promise<IsolatedNetwork> {
    const folder = makeDirectory()
    const resolv = join(folder, 'resolv.conf')
    const nsswitch = join(folder, 'nsswitch.conf')
    writeFileSync(resolv, 'nameserver 127.0.0.1\noptions timeout:1 attempts:2\n')
    writeFileSync(nsswitch, 'hosts: files dns\n')
    mkdirSync(join(folder, 'zones'))
    const script =
      'ip link set lo up && ip addr add 10.99.0.1/32 dev lo && ip addr add fd99::1/128 dev lo && ' +
      'mount --bind "$1" /etc/resolv.conf && ' +
      'mount --bind "$2" /etc/nsswitch.conf && shift 2 && exec "$@"'
    const wrapper = ['unshare', '-n', '-m', 'sh', '-c', script, 'sh', resolv, nsswitch]
    const flags = ['--dns.port=53', '--server.listen=127.0.0.1']
    return new IsolatedNetwork(await TestServer.start({ wrapper, flags }, folder))
  }

  /** Runs a command in the server's namespaces, where Cairn is the only name server. */
  run(...command: readonly string[]): string {
    const apart = ['-t', String(this.server.pid), '-n', '-m', ...command]
    return execFileSync('nsenter', apart, { encoding: 'utf8' })
  }

  register(service: string, ip: string, more: string = ''): void {
    const query = `serviceName=${service}&ip=${ip}&port=8080&ephemeral=false${more}`
    const url = `${this.server.url}/nacos/v1/ns/instance?${query}`
    // A server that was stalled requests a retry.
    const script = `while((await fetch('${url}',{method:'POST'})).status===503);`
    this.run(process.execPath, '--input-type=module', '-e', script)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server[Symbol.asyncDispose]()
  }
}
