import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'
import os, { type NetworkInterfaceInfo } from 'node:os'
import { expect, onTestFinished, test, vi } from 'vitest'
import { HostResolver } from '../../../../src/adapters/resolver/host-resolver.ts'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext, CommandJob } from '../../../../src/app/cli/command-types.ts'
import { errorMessage } from '../../../../src/kernel/errors.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

/** The names that the command's own host can resolve. */
const HOSTS: Readonly<Record<string, readonly string[]>> = {
  'web01.lan': ['10.0.0.1', 'fd00::1'],
  'web02.lan': ['10.0.0.2'],
  'pool.lan': ['10.0.0.1', '10.0.0.2'],
  'web03.lan': ['127.0.1.1'],
  'blocked.example': ['127.0.0.1'],
}

/** Runs `cairn host drain`, and returns its output followed by its exit code or error. */
type Drain = (host: string, ...switches: readonly string[]) => Promise<string>

async function serve(http: HttpFixture, services: Record<string, string>): Promise<Drain> {
  const resolve = vi
    .spyOn(HostResolver.prototype, 'resolve')
    .mockImplementation((host) => Promise.resolve(HOSTS[host] ?? (isIP(host) === 0 ? [] : [host])))
  onTestFinished(() => resolve.mockRestore())
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  for (const [name, hosts] of Object.entries(services)) {
    for (const ip of hosts.split(' '))
      await http.text(`POST /nacos/v1/ns/instance?serviceName=${name}&ip=${ip}&port=80`)
  }
  return async (host, ...switches) => {
    const flags = new Map(switches.map((flag) => [flag, 'true']))
    const job = COMMAND_SPECS.get('host')?.parse(['drain', host], flags, {}) as CommandJob
    let output = ''
    const write = (part: string): void => void (output += part)
    const context: Partial<CommandContext> = { url, zone: 'nacos.', write, writeStderr: write }
    const result = await job(context as CommandContext).catch(errorMessage)
    return `${output}=> ${result}`
  }
}

test('a drain names the instances that list its host by name, and --wait fails', async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: '10.0.0.1 10.0.0.2', api: 'web01.lan web02.lan' })
  expect(await drain('10.0.0.1')).toMatch(
    /to drain api web01.lan:80, run: cairn host drain web01.lan\n.*=> 0$/s,
  )
  const output = await drain('10.0.0.1', 'keep', 'wait')
  expect(output).toContain('run: cairn host drain web01.lan --keep --wait\n')
  expect(output).toMatch(/=> api web01.lan:80 is not drained/)
  expect(output).not.toContain('web02')
  expect(await http.hosts('serviceName=api')).toContain('web01.lan')

  expect(await drain('web01.lan')).not.toContain('warning')
  http.clock.pass(5_000)
  expect(await drain('10.0.0.1', 'wait')).toMatch(
    /the host has expired from DNS caches\nstop .*\n=> 0$/,
  )
})

test('the drain of a name reports its addresses, and so does an unlisted address', async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: 'fd00::1 10.0.0.2', api: 'web01.lan web02.lan' })
  expect(await drain('10.0.0.1')).toMatch(
    /cairn host drain web01.lan\n.*--allow-empty\n=> .*10.0.0.1/,
  )
  expect(await drain('web01.lan', 'wait')).toMatch(/=> web \[fd00::1\]:80 is not drained/)
})

test('the server resolves a name that the host of the command cannot', async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: '10.0.0.1', api: '10-0-0-1.nacos web09' })
  const output = await drain('10.0.0.1')
  expect(output).toContain('run: cairn host drain 10-0-0-1.nacos')
  expect(output).toContain('cannot resolve web09;')
})

test('a drain reports a name of which only one address family resolves', async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: '10.0.0.1', api: '10-0-0-1.nacos' })
  http.server.server.prependListener('request', ({ url, socket }) => {
    if (url?.includes('type=AAAA')) socket.destroy()
  })
  const output = await drain('10.0.0.1')
  expect(output).toContain('cannot resolve 10-0-0-1.nacos;')
  expect(output).toContain('run: cairn host drain 10-0-0-1.nacos')
})

test("a drain finds the host's own name, which resolves to loopback there", async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: '10.0.0.2 10.0.0.3', api: 'web03.lan blocked.example' })
  const eth0 = { address: '10.0.0.3', internal: false } as NetworkInterfaceInfo
  const spies = [
    vi.spyOn(os, 'hostname').mockReturnValue('WEB03'),
    vi.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0: [eth0] }),
  ]
  syncBuiltinESMExports()
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
    syncBuiltinESMExports()
  })
  const output = await drain('10.0.0.3', 'wait')
  expect(output).toMatch(/=> api web03.lan:80 is not drained/)
  expect(output).not.toContain('blocked')
  expect(await drain('10.0.0.2')).not.toContain('web03')
})

test('--wait fails for an instance under another name that is still leaving DNS', async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: '10.0.0.1 10.0.0.2', api: 'web01.lan web02.lan' })
  await drain('10.0.0.1')
  http.clock.pass(5_000)
  await http.text('POST /cairn/v1/instance/drain?serviceName=api&ip=web01.lan&port=80&nacos=false')
  expect(await drain('10.0.0.1', 'wait')).toMatch(/=> api web01.lan:80 is not drained with its/)
})

test('a drain advises taking its host out of a round-robin name', async () => {
  await using http = new HttpFixture()
  const drain = await serve(http, { web: '10.0.0.1', api: 'pool.lan' })
  expect(await drain('10.0.0.1')).toMatch(/pool.lan:80 stands for .*10.0.0.2; take this host out/)
})
