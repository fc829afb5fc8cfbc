import { expect, test } from 'vitest'
import { spawn } from 'node:child_process'
import { hasCommand } from '../../support/dig.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

async function statusOf({ http, folder }: TestServer): Promise<string> {
  return (await runCairn(['status', `--http.port=${http}`], { folder })).stdout
}

test.each(['batch', 'dgram'])(
  "the server's own query is not counted or logged (%s)",
  async (engine) => {
    const flags = [`--dns.engine=${engine}`, '--log.dns-sample=1']
    await using server = await TestServer.start({ flags })
    await eventually(async () => expect(await statusOf(server)).toContain('No problem found'))
    const page = await (await sendRequest(`${server.url}/metrics`)).text()
    expect(page.match(/^cairn_dns_(?:request|response|quer)\S+ [1-9].*/gm)).toBeNull()
    expect(server.log.filter(({ event }) => event === 'dns_query')).toEqual([])
  },
)

test.skipIf(!hasCommand('strace') || process.getuid?.() !== 0)(
  'the status notices that responses cannot be sent, and that they can again',
  async () => {
    await using server = await TestServer.start({ flags: ['--dns.engine=batch'] })
    {
      const inject = ['-e', 'trace=sendmmsg', '-e', 'inject=sendmmsg:error=EPERM']
      using _ = spawn('strace', ['-f', ...inject, '-p', String(server.pid)], { stdio: 'ignore' })
      await eventually(async () =>
        expect(await statusOf(server)).toMatch(/DNS fails .* no response/),
      )
    }
    await eventually(async () => expect(await statusOf(server)).toContain('No problem found'))
  },
)

test('the status names the limit that rejects registrations', async () => {
  await using server = await TestServer.start({ flags: ['--naming.memory-max=1MiB'] })
  const query = `ip=127.0.0.1&port=80&ephemeral=false&metadata=a%3D${'x'.repeat(3_000)}`
  for (let i = 0; i < 1_000; i++) {
    const url = `${server.url}/nacos/v1/ns/instance?serviceName=s${i}&${query}`
    if ((await (await sendRequest(url, { method: 'POST' })).text()) !== 'ok') break
  }
  await eventually(async () =>
    expect(await statusOf(server)).toContain('reached naming.memory_max'),
  )
})
