import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { freeHttpPort } from '../../test/support/free-port.ts'
import { BenchProcess, findFreePort, SERVER_CORE } from '../process.ts'
import type { Contender } from './comparison.ts'

export interface StartedCairn extends Contender {
  readonly httpPort: number
  readonly dnsPort: number
}

interface CairnPlan {
  readonly folder: string
  readonly flags?: readonly string[]
  /** The contents of zone files, by their names. */
  readonly zones?: Readonly<Record<string, string>>
  readonly core?: number
  /** The only address to listen on, and the port for DNS. */
  readonly address?: { readonly ip: string; readonly port: number }
}

/** Starts a build without the settings of an installed Cairn, by default on ports of loopback. */
export async function startBuild(
  name: string,
  command: string,
  { folder, flags = [], zones = {}, core = SERVER_CORE, address }: CairnPlan,
): Promise<StartedCairn> {
  const directory = mkdtempSync(`${folder}/cairn-`)
  const httpPort = await freeHttpPort()
  const dnsPort = address?.port ?? (await findFreePort())
  for (const [file, text] of Object.entries({ ...zones, 'cairn.toml': '' }))
    writeFileSync(`${directory}/${file}`, text)
  const server = await BenchProcess.start({
    name,
    cores: [core],
    command: [
      command,
      'server',
      `--config=${directory}/cairn.toml`,
      `--server.data-dir=${directory}/data`,
      `--dns.zones-dir=${directory}`,
      `--http.port=${httpPort}`,
      `--dns.port=${dnsPort}`,
      ...(address ? [`--server.listen=${address.ip}`] : []),
      ...flags,
    ],
    isReady: async () =>
      (await fetch(`http://${address?.ip ?? '127.0.0.1'}:${httpPort}/readyz`)).ok,
  })
  return { server, httpPort, dnsPort }
}

/** Drains `count` hosts that have no instances. */
export async function addRules(httpPort: number, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const query = `ip=127.200.${i >> 8}.${i & 255}&allowEmpty=true`
    const url = `http://127.0.0.1:${httpPort}/cairn/v1/hosts/drain?${query}`
    const response = await fetch(url, { method: 'POST' })
    const text = await response.text()
    if (!response.ok) throw new Error(`cannot drain a host: ${text}`)
  }
}

/** Starts a program on one core, and waits until it accepts TCP connections. */
export function startProgram(
  name: string,
  port: number,
  command: readonly string[],
  core: number = SERVER_CORE,
): Promise<BenchProcess> {
  return BenchProcess.start({ name, command, cores: [core], isReady: () => isListening(port) })
}

export async function isListening(port: number, ip: string = '127.0.0.1'): Promise<boolean> {
  const socket = connect(port, ip)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
