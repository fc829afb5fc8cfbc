import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext, CommandJob } from '../../../../src/app/cli/command-types.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

async function why(url: string, name: string, flags = new Map()): Promise<string> {
  let output = ''
  const write = (part: string): void => void (output += part)
  const context: Partial<CommandContext> = {
    url,
    zone: 'local.example.',
    write,
    writeStderr: write,
  }
  const job = COMMAND_SPECS.get('why')?.parse([name], flags, {}) as CommandJob
  expect(await job(context as CommandContext)).toBe(0)
  return output
}

test.each([
  [['fd00::7'], 'web.nacos. AAAA: NOERROR, fd00::7\n'],
  [['fd00::7', '10.0.0.7'], 'web.nacos. A: NOERROR, 10.0.0.7\n'],
])('why explains the address type that fits the instances %j', async (ips, line) => {
  await using http = new HttpFixture()
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  for (const ip of ips)
    await http.text(`POST /nacos/v1/ns/instance?serviceName=web&port=80&ip=${ip}`)
  expect(await why(url, 'web')).toContain(line)
})

test("why does not count a zone's CNAME as an address", async () => {
  const answer = [
    { type: 'CNAME', data: 'web.nacos.' },
    { type: 'A', data: '10.0.0.7' },
  ]
  const common = {
    name: 'www.lan.',
    rcode: 'NOERROR',
    answer,
    service: {},
    instances: [],
    place: { kind: 'service' },
  }
  await using server = createServer(({ url = '' }, response) => {
    const type = new URLSearchParams(url.split('?')[1]).get('type')
    response.end(JSON.stringify({ ...common, type, decided: { candidates: 3 } }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  expect(await why(url, 'www.lan')).toContain('10.0.0.7 (1 of 3 addresses')
})

test("why takes the zone from the server instead of this host's settings", async () => {
  await using http = new HttpFixture()
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  await http.text('POST /nacos/v1/ns/instance?serviceName=web&groupName=shop&port=80&ip=10.0.0.7')
  expect(await why(url, 'web', new Map([['group', 'shop']]))).toContain('10.0.0.7:80')
})
