import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { connect } from 'node:net'
import { expect, test } from 'vitest'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { register as registration } from '../../adapters/grpc/requests.ts'
import { hasProgram } from '../../support/databases/process.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { whenClosed } from '../../support/sockets.ts'

const LIMIT = 8

test.runIf(process.platform === 'linux')(
  'a server without a free descriptor keeps answering, and later drops the abandoned writes',
  async () => {
    await using server = await TestServer.start({ flags: ['--dns.fail-open=false'] })
    using dns = new DnsClient(server.dns)
    const register = async (ip: string): Promise<void> => {
      const url = `${server.url}/nacos/v1/ns/instance?serviceName=shop&port=80&ip=${ip}`
      expect((await sendRequest(url, { method: 'POST' })).status).toBe(200)
      // The server responds before it updates the DNS table.
      await expect.poll(() => dns.addresses('_all.shop.nacos')).toContain(ip)
    }
    const limitDescriptors = (count: number): void => {
      execFileSync('prlimit', [`--pid=${server.pid}`, `--nofile=${count}:`])
    }
    using ending = new GrpcClient(server.grpc)
    ending.setUp({ abilityTable: {} })
    await ending.next()
    await eventually(async () => {
      const { json } = await ending.request(
        'InstanceRequest',
        registration('ending', 1, { ip: '127.0.0.5' }),
      )
      expect(json['resultCode']).toBe(200)
    })
    await register('127.0.0.3')
    expect(await dns.addresses('shop.nacos')).toEqual(['127.0.0.3'])
    // `poll` rejects more descriptors than the limit, so the limit must cover those that DNS polls.
    for (let fd = 0; fd < LIMIT; fd++)
      expect(readdirSync(`/proc/${server.pid}/fd`)).toContain(`${fd}`)
    limitDescriptors(LIMIT)
    const abandoned = connect(server.http, '127.0.0.1').resume()
    const closed = whenClosed(abandoned)
    abandoned.end(
      'POST /nacos/v1/ns/instance?serviceName=shop&port=80&ip=127.0.0.9 HTTP/1.1\r\n' +
        'Host: 127.0.0.1\r\n\r\n',
    )
    ending[Symbol.dispose]()
    // Its lease outlasts the periods of the background jobs, and the delayed start of daily ones.
    await eventually(() => {
      expect(server.log.map(({ event }) => event).join()).toMatch(/process_failed|instance_expired/)
    })
    expect(server.log.filter(({ event }) => /^process_failed$|_died$/.test(event))).toEqual([])
    // No heartbeat can be accepted, so their absence proves nothing.
    expect(await dns.addresses('shop.nacos')).toEqual(['127.0.0.3'])
    limitDescriptors(1_024)
    await closed
    await register('127.0.0.4')
    expect(await dns.addresses('_all.shop.nacos')).not.toContain('127.0.0.9')
  },
)

test.runIf(process.getuid?.() === 0 && hasProgram('strace'))(
  'the status works while the file system reports no sizes',
  async () => {
    await using server = await TestServer.start()
    const rules = ['--trace=statfs,statx', '--inject=statfs,statx:error=EIO']
    const tracer = spawn('strace', [`--attach=${server.pid}`, ...rules])
    const exit = once(tracer, 'exit')
    let trace = ''
    tracer.stderr.on('data', (chunk: Buffer) => (trace += chunk.toString()))
    try {
      await eventually(() => expect(trace).toContain('attached'))
      for (const path of ['/readyz', '/cairn/v1/overview', '/cairn/v1/cluster']) {
        expect([path, (await sendRequest(server.url + path)).status]).toEqual([path, 200])
      }
      await eventually(() => expect(trace).toMatch(/^statfs.*INJECTED/m))
    } finally {
      tracer.kill()
      await exit
    }
  },
)
