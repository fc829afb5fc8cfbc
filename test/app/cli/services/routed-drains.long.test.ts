import { expect, test, vi } from 'vitest'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext, CommandJob } from '../../../../src/app/cli/command-types.ts'
import { parseBridgeName } from '../../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import type { PushCallback } from '../../../../src/engine/push-delivery.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { instance, ref } from '../../../core/registry/build.ts'

const IMPORTED = instance(1, { copiedFrom: parseBridgeName('old') })
const HOST_DRAIN = `host drain ${IMPORTED.ip}`
const INSTANCE_DRAIN = `instance drain web ${IMPORTED.ip}:${IMPORTED.port}`

/** Runs a command, and returns its output. */
type Run = (line: string, ...switches: readonly string[]) => Promise<string>

async function serveImport(http: HttpFixture): Promise<Run> {
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  await http.text('POST /nacos/v1/ns/instance?serviceName=web&ip=127.0.0.2&port=80')
  http.member.registry.commit([
    { kind: 'instance_put', ref: ref('web'), after: IMPORTED, reason: 'registered' },
  ])
  return async (line, ...switches) => {
    const [name = '', ...positionals] = line.split(' ')
    const flags = new Map(switches.map((flag) => [flag, 'true']))
    const job = COMMAND_SPECS.get(name)?.parse(positionals, flags, {}) as CommandJob
    const parts: string[] = []
    const write = (part: string): void => void parts.push(part)
    const context: Partial<CommandContext> = { url, zone: 'nacos.', write, writeStderr: write }
    expect(await job(context as CommandContext)).toBe(0)
    return parts.join('')
  }
}

test.each([INSTANCE_DRAIN, HOST_DRAIN])('%s hides an import also without routing', async (line) => {
  await using http = new HttpFixture()
  const run = await serveImport(http)
  await run('service set web nacos_routing=false')
  expect(await run(line)).not.toContain('keep using')
  http.clock.pass(6_000)
  expect(await http.hosts('serviceName=web')).not.toContain(IMPORTED.ip)
})

test.each([INSTANCE_DRAIN, HOST_DRAIN])('%s --wait awaits routed subscribers', async (line) => {
  await using http = new HttpFixture()
  const run = await serveImport(http)
  await run('service set web nacos_routing=true ttl=2s')
  const unacknowledged: PushCallback[] = []
  http.member.subscriptions.subscribe(internalGrant({ action: 'read', service: ref('web') }), {
    client: { id: 'c', ip: '127.0.0.9', port: 9, agent: '', app: '' },
    push: (_, end) => void unacknowledged.push(end),
  })
  const { hostTraffic } = http.member
  const read = hostTraffic.read.bind(hostTraffic)
  // The TTL passes after the command's first poll, and each later poll brings an acknowledgement.
  vi.spyOn(hostTraffic, 'read').mockImplementation(async (...args) => {
    const traffic = await read(...args)
    for (const end of unacknowledged.splice(0)) end('taken')
    http.clock.pass(2_000)
    return traffic
  })
  // The drain reaches Cairn's own subscribers, but not the clients of the other registry.
  await expect(run(line, 'wait')).rejects.toThrow('the registry of the bridge old still offers')
  expect(http.member.subscriptions.listUnconfirmed(ref('web'), IMPORTED.key, 1)).toEqual([])
})
