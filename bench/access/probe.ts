import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { DnsClient } from '../../test/support/dns-client.ts'

/** Interval between the DNS queries and heartbeats with which this probe measures latency. */

const EVERY_MS = 10

const [httpPort = '', dnsPort = '', token = ''] = process.argv.slice(2)
const agent = new Agent({ keepAlive: true })
const dns = new DnsClient(Number(dnsPort))
const times = { dns: new Array<number>(), beat: new Array<number>() }

function beat(): Promise<void> {
  const path = '/nacos/v1/ns/instance/beat?serviceName=probed&ip=10.0.0.1&port=80'
  const headers = token === '' ? {} : { accesstoken: token }
  const to = { host: '127.0.0.1', port: httpPort, agent, method: 'PUT', path, headers }
  return new Promise((resolve, reject) => {
    const sent = request(to, (answer) => answer.resume().on('end', resolve))
    sent.on('error', reject)
    sent.end()
  })
}

async function queryDns(): Promise<void> {
  await dns.query('probed.nacos', 'A')
}

async function probe(what: keyof typeof times, once: () => Promise<void>): Promise<never> {
  for (;;) {
    const began = performance.now()
    await once()
    times[what].push(performance.now() - began)
    await sleep(EVERY_MS)
  }
}

process.on('SIGTERM', () => {
  // Wait for the callback, because long output is not yet flushed when `write` returns.
  process.stdout.write(JSON.stringify(times), () => process.exit(0))
})
await Promise.race([probe('dns', queryDns), probe('beat', beat)])
