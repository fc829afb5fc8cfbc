import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

test('cairn status and the metrics name a dead upstream, a failed join and a bad key', async () => {
  const upstream = `127.0.0.1:${await freePort()}`
  await using server = await TestServer.start({
    flags: [`--dns.forward=${upstream}`, '--access.allow-unauthenticated=false'],
  })
  const { folder } = server
  const cairn = (command: string) =>
    runCairn([...command.split(' '), `--http.port=${server.http}`], { folder })
  const scrape = (authorization: string) =>
    sendRequest(`${server.url}/metrics`, { headers: { authorization } })
  mkdirSync(join(folder, 'data/cluster'))
  writeFileSync(join(folder, 'data/cluster/join.key'), '')
  await cairn('user add ops --admin --without-password')
  const key = (await cairn('key add ops')).stdout.trim()
  const unknown = key.replace(/(?<=^cairn_)./, (digit) => (digit === '0' ? '1' : '0'))
  expect((await scrape(`Bearer ${unknown}`)).status).toBe(200)
  await cairn('auth enable --yes')
  await cairn('role grant anonymous metrics')
  const headers = [
    `Bearer ${key}`,
    'Bearer proxy',
    `Basic ${btoa('proxy:secret')}`,
    `Bearer ${unknown}`,
  ]
  const responses = await Promise.all(headers.map(scrape))
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 403])

  await eventually(async () => {
    const { code, stdout } = await cairn('status')
    expect(stdout).toContain('Not safe (standalone server)')
    expect(stdout).toContain(`ERROR    The upstream DNS server ${upstream} fails on`)
    expect(stdout).toMatch(/revoked or unknown key[^]*failed to join a cluster/)
    expect(code).toBe(1)
  })
  await eventually(async () => {
    const page = await (await scrape(`Bearer ${key}`)).text()
    expect(page).toContain(
      `cairn_server_problems{problem="forwarding_down",subject="${upstream}"} 1`,
    )
  })
})
