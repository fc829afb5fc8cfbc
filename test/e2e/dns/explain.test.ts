import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { digTarget } from '../../support/dig.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

/** The server whose DNS answers and explanations are checked with dig and curl. */
let server: TestServer
let api: NacosApi
let begun: Date

beforeAll(async () => {
  begun = new Date()
  server = await TestServer.start({ flags: ['--log.dns-sample=1', '--dns.answers=all'] })
  api = new NacosApi(server.url)
  const persistent = '&ephemeral=false'
  await api.register('orders', '10.0.0.1', 80, `${persistent}&weight=2`)
  await api.register('orders', '10.0.0.2', 80, `${persistent}&clusterName=bj`)
  await api.register('orders', '10.0.0.3', 80, `${persistent}&healthy=false`)
  await api.register('orders', '10.0.0.4', 80, `${persistent}&enabled=false`)
  await api.register('orders', '10.0.0.5', 80, `${persistent}&weight=0`)
  await api.register('orders', '10.0.0.6', 80, persistent)
  await api.register('orders', 'db.example', 80, persistent)
  await api.call('POST', '/cairn/v1/instance/drain?serviceName=orders&ip=10.0.0.6&port=80')
  await eventually(async () => {
    const { instances } = await explain()
    expect(instances.map(({ reason }) => reason)).toContain('drained')
    expect(instances).toHaveLength(REASONS.length)
  })
})

afterAll(async () => {
  await server[Symbol.asyncDispose]()
})

interface Explained {
  readonly in: number
  readonly answer: readonly { readonly data: string }[]
  readonly instances: readonly {
    readonly host: string
    readonly in: boolean
    readonly reason: string
    readonly since: string
  }[]
}

async function explain(query = 'name=orders.nacos'): Promise<Explained> {
  return JSON.parse(await api.call('GET', `/cairn/v1/dns/explain?${query}`)) as Explained
}

function dig(...question: readonly string[]): readonly string[] {
  const args = [...digTarget(server.dns), '+short', ...question]
  const { stdout } = spawnSync('dig', args, { encoding: 'utf8' })
  return stdout.split('\n').filter((line) => line !== '' && !line.startsWith(';;'))
}

function has(program: string): boolean {
  return spawnSync(program, ['--version']).error === undefined
}

const NO_DIG = '(skipped without dig: apt-get install bind9-dnsutils)'
const NO_CURL = '(skipped without curl: apt-get install curl)'

const REASONS = [
  '10.0.0.1 in healthy',
  '10.0.0.2 in healthy',
  '10.0.0.3 out unhealthy',
  '10.0.0.4 out disabled',
  '10.0.0.5 out weight_zero',
  '10.0.0.6 out drained',
  'db.example out no_address',
]

test.skipIf(!has('dig'))(
  `_why with dig lists every included and excluded instance ${NO_DIG}`,
  () => {
    const [head = '', ...rows] = dig('_why.orders.nacos', 'TXT')
    expect(head).toContain('"svc=DEFAULT_GROUP@@orders" "ns=public" "healthy=3/4" "threshold=0"')
    expect(head).toContain('"client=127.0.0.2" "A=2/2 setting" "AAAA=0/0" "ttl=0"')
    const reasons = rows.map((row) => {
      const [way = '', host = ''] = row.split(' ')
      const [, why = ''] = /"why=(\w+)"/.exec(row) ?? []
      return `${host.replaceAll('"', '').replace(':80', '')} ${way.replaceAll('"', '')} ${why}`
    })
    expect(reasons).toEqual(REASONS)
    for (const row of rows) expect(row).toMatch(/"since=20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ"$/)
  },
)

test.skipIf(!has('dig') || !has('curl'))(
  `curl and dig agree: each instance is answered or explained ${NO_DIG} ${NO_CURL}`,
  async () => {
    for (const name of ['orders.nacos', '_c-bj.orders.nacos', '_all.orders.nacos']) {
      for (const type of ['A', 'AAAA', 'SRV']) {
        const url = `${server.url}/cairn/v1/dns/explain?name=${name}&type=${type}`
        const { stdout } = spawnSync('curl', ['-s', url], { encoding: 'utf8' })
        const { instances, answer } = JSON.parse(stdout) as Explained
        const answered = dig(name, type)
        expect(answer.map(({ data }) => data).toSorted()).toEqual(answered.toSorted())
        const isIn = instances.filter((entry) => entry.in).length
        expect([name, type, isIn]).toEqual([name, type, answered.length])
        expect(instances).toHaveLength(REASONS.length)
      }
    }
  },
)

test('HTTP reports the same reasons as DNS, with their start times', async () => {
  const { instances } = await explain()
  const reasons = instances.map(
    (entry) => `${entry.host} ${entry.in ? 'in' : 'out'} ${entry.reason}`,
  )
  expect(reasons).toEqual(REASONS)
  const now = new Date()
  for (const { since } of instances) {
    expect(Date.parse(since)).toBeGreaterThanOrEqual(begun.getTime())
    expect(Date.parse(since)).toBeLessThanOrEqual(now.getTime())
  }
})

test.skipIf(!has('dig'))(`a sample of the answers is in the log ${NO_DIG}`, async () => {
  dig('we\\000ird.nacos', 'AAAA')
  const line = await eventually(() => {
    const found = server.log.find((entry) => String(entry['name']).startsWith('we'))
    if (found === undefined) throw new Error('not yet')
    return found
  })
  expect(line).toMatchObject({
    event: 'dns_query',
    level: 'info',
    client: '127.0.0.2',
    proto: 'udp',
    name: 'we\\000ird.nacos.',
    type: 'AAAA',
    rcode: 'NXDOMAIN',
    answers: 0,
  })
})
