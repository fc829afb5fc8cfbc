import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { discoverServers } from '../../../../src/app/cli/services/register.ts'

let server: Server | undefined
afterEach(() => {
  server?.close()
  server?.closeAllConnections()
})

/** Starts a server that picks its response by the last path segment. Returns its address. */
async function start(responses: Readonly<Record<string, string>>): Promise<string> {
  const running = createServer(({ url = '' }, response) => {
    response.end(responses[url.split('/').at(-1) ?? ''])
  }).listen(0, '127.0.0.1')
  server = running
  await new Promise((done) => running.once('listening', done))
  return `127.0.0.1:${(running.address() as AddressInfo).port}`
}

test.each([
  ['10.0.0.1:8848\n10.0.0.2:8848\n', ['http://10.0.0.1:8848', 'http://10.0.0.2:8848']],
  // A standalone server may be reached at an address other than the one it lists.
  ['10.0.0.1:8848\n', []],
])('a registration discovers the cluster members: %j', async (serverlist, others) => {
  const url = `http://${await start({ serverlist })}`
  expect(await discoverServers(url)).toEqual([url, ...others])
})

test.each([
  ['true', []],
  ['false', ['http://10.0.0.1:8848', 'http://10.0.0.2:8848']],
])('with the operator key and authentication enabled: %s', async (authEnabled, others) => {
  const responses = {
    serverlist: '10.0.0.1:8848\n10.0.0.2:8848\n',
    state: JSON.stringify({ auth_enabled: authEnabled }),
  }
  const url = `http://operator:key@${await start(responses)}`
  expect(await discoverServers(url)).toEqual([url, ...others])
})
