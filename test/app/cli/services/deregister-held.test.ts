import { afterEach, beforeEach, expect, test } from 'vitest'
import type { CommandContext } from '../../../../src/app/cli/command-types.ts'
import { parseJob } from '../../../support/parse-job.ts'
import {
  connectionId,
  parseClusterName,
  parseHost,
  parsePort,
} from '../../../../src/core/registry/ids.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { instance, ref } from '../../../core/registry/build.ts'
import { toWrite } from '../../../engine/grants.ts'

let fixture: HttpFixture
let url = ''
beforeEach(async () => {
  fixture = new HttpFixture()
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => fixture[Symbol.asyncDispose]())

/** Deregisters an address of `orders`. Returns the output, and the exit code if it is not 0. */
async function deregister(address: string, flags: Record<string, string> = {}): Promise<string> {
  const job = parseJob(`instance delete orders ${address}`, flags)
  if (typeof job === 'string') throw new Error(job)
  let printed = ''
  const code = await job({
    url,
    zone: 'nacos.',
    write: (text: string) => void (printed += text),
    writeStderr: (text: string) => void (printed += `note: ${text}`),
    waitForSignal: () => new Promise(() => {}),
  } as CommandContext)
  return code === 0 ? printed : `${printed}exit ${code}`
}

const REGISTER = 'POST /nacos/v1/ns/instance?serviceName=orders&port=80'

/** Registers port 80 of `ip` in `orders` over a new gRPC connection, and returns the connection. */
async function registerOverGrpc(ip: string, clusterName = 'DEFAULT', groupName = 'DEFAULT_GROUP') {
  const id = connectionId('1700000000000_10.0.0.5_5000')
  const { connections } = fixture.member
  connections.open(id, { id, ip: '10.0.0.5', port: 5_000, agent: 'Nacos-Java-Client', app: 'shop' })
  const address = {
    ip: parseHost(ip),
    port: parsePort('80'),
    cluster: parseClusterName(clusterName),
  }
  await connections.register(toWrite(ref('orders', groupName)), id, [instance(1, address)])
  return id
}

test('instance delete warns that a connected client holds the instance, and succeeds', async () => {
  const connection = await registerOverGrpc('10.0.0.7')
  await fixture.text(`${REGISTER}&ip=10.0.0.7&ephemeral=false`)
  expect(await deregister('10.0.0.7:80')).toBe(
    'deregistered orders 10.0.0.7:80 (persistent, cluster DEFAULT)\n' +
      'note: orders 10.0.0.7:80 is still registered (ephemeral, cluster DEFAULT)\n' +
      'note: warning: a connected gRPC client holds the instance, so it stays until that client stops.\n' +
      'To take it out of traffic: cairn instance drain orders 10.0.0.7:80\n',
  )
  fixture.member.connections.close(connection)
  expect(await deregister('10.0.0.7:80')).toMatch(
    /would have no address.*\nderegistered orders 10.0.0.7:80 \(ephemeral, cluster DEFAULT\)\n$/,
  )
})

test('instance delete warns of a connected client that waited behind an HTTP client', async () => {
  await registerOverGrpc('10.0.0.7')
  await fixture.text(`${REGISTER}&ip=10.0.0.7`)
  const output = await deregister('10.0.0.7:80')
  expect(output).toContain('a connected gRPC client holds the instance')
  expect(output).not.toMatch(/deregistered|exit/)
})

test('the commands that deregister offers name the same instance', async () => {
  await registerOverGrpc('fd00::7', 'east', 'shop')
  await fixture.text(`${REGISTER}&ip=fd00::7&groupName=shop&clusterName=west`)
  const output = await deregister('[fd00::7]:80', { group: 'shop', cluster: 'east' })
  expect(output).toContain(
    "cairn instance drain orders '[fd00::7]:80' --group shop --cluster east\n",
  )
})
