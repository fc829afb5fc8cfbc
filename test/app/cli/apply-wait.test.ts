import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { waitUntilStoppable } from '../../../src/app/cli/apply/wait-until-stoppable.ts'
import { waitUntilUp } from '../../../src/app/cli/apply/wait-until-up.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'

test('apply --wait warns of a silent member, and succeeds', async () => {
  const instance = { service: 'web', ip: '10.0.0.1', port: 80, freeInMs: 1, offeredBy: [] }
  let requests = 0
  await using server = createServer((_, response) => {
    response.setHeader('connection', 'close')
    response.end(
      JSON.stringify({ instances: requests++ === 0 ? [instance] : [], silentMembers: ['b'] }),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  let output = ''
  const write = (text: string): void => void (output += text)
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const context = {
    url,
    zone: 'nacos.',
    write,
    writeStderr: write,
    waitForSignal: async () => true as const,
  }
  const plan = {
    namespace: '',
    service: 'web',
    dns: 'web.nacos',
    changed: true,
    changes: [],
    notes: [],
    clearInMs: 0,
  }
  const wait = { deadline: Infinity, pruningOwner: undefined }
  expect(await waitUntilStoppable([plan], wait, context)).toBe(0)
  expect(output).toContain('member b did not confirm the change')
})

test('apply --wait reads many unchanged services at once, and names an empty one', async () => {
  await using http = new HttpFixture()
  const names = Array.from({ length: 60 }, (_, i) => `s${i}`)
  await http.server.inject({ method: 'POST', url: '/nacos/v1/ns/service?serviceName=s0' })
  for (const name of names.slice(1)) {
    const url = `/nacos/v1/ns/instance?serviceName=${name}&ip=10.0.0.1&port=80`
    await http.server.inject({ method: 'POST', url })
  }
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  let requests = 0
  http.server.server.on('request', () => requests++)
  let output = ''
  const write = (text: string): void => void (output += text)
  const context = {
    url,
    zone: 'nacos.',
    write,
    writeStderr: write,
    waitForSignal: async () => true as const,
  }
  const services = names.map((name) => ({
    namespace: 'public',
    service: `DEFAULT_GROUP@@${name}`,
    dns: `${name}.nacos`,
    changed: false,
    changes: [],
    notes: [],
  }))
  expect(await waitUntilUp(services, { leftMs: 0, timeoutSeconds: 0 }, context)).toBe(0)
  expect(output).toMatch(/s0\.nacos is .*; this command has not changed it\n$/)
  expect(requests).toBe(2)
})
