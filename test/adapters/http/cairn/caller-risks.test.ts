import { describe, expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const V2 = 'metadata={"version":"v2"}'
const SUBSCRIBE = 'GET /nacos/v1/ns/instance/list?serviceName=cart&udpPort=45000&clientIP=127.0.0.1'

/** Instance N has the address 10.0.0.N:80, and the parameters at position N − 1. */
async function start(instances: readonly string[], definition?: object): Promise<HttpFixture> {
  const http = new HttpFixture()
  for (const [i, more] of instances.entries()) await instance(http, 'POST', i + 1, more)
  if (definition !== undefined) expect(await define(http, definition)).toBe('passes')
  return http
}

function instance(http: HttpFixture, method: string, n: number, more = ''): Promise<string> {
  return http.text(
    `${method} /nacos/v1/ns/instance?serviceName=cart&ip=10.0.0.${n}&port=80&${more}`,
  )
}

async function define(http: HttpFixture, definition: object, more = '&owner=git'): Promise<string> {
  const form = `serviceName=cart&definition=${encodeURIComponent(JSON.stringify(definition))}`
  return verdictOf(await http.text('PUT /cairn/v1/service/definition', form + more))
}

async function drainHost(http: HttpFixture, n: number, more = ''): Promise<string> {
  return verdictOf(await http.text('POST /cairn/v1/hosts/drain', `ip=10.0.0.${n}${more}`))
}

async function drain(http: HttpFixture, n: number, more = ''): Promise<string> {
  const form = `serviceName=cart&ip=10.0.0.${n}&port=80${more}`
  return verdictOf(await http.text('POST /cairn/v1/instance/drain', form))
}

/** Returns `passes`, or `warns` or `refuses` with the kinds and names of the risks. */
function verdictOf(reply: string): string {
  const { risks = [], isRefused, reason, code } = JSON.parse(reply.slice(reply.indexOf('{')))
  if (code !== undefined && !isRefused) return reason ?? reply
  if (risks.length === 0) return 'passes'
  const listed = risks.map(({ kind, name }: Record<string, string>) => `${kind} ${name}`)
  return `${isRefused ? 'refuses' : 'warns'}: ${listed.join(', ')}`
}

async function reasonsOf(http: HttpFixture): Promise<readonly string[]> {
  const reply = await http.text('GET /cairn/v1/service?serviceName=cart')
  return JSON.parse(reply.slice(reply.indexOf('{'))).status.reasons
}

describe('a name that fails open', () => {
  test('keeps its last address', async () => {
    await using http = await start(['healthy=false', 'healthy=false'])
    expect(await drainHost(http, 1)).toBe('passes')
    expect(await drainHost(http, 2)).toBe('refuses: no_address cart.nacos')
  })

  test('has nothing to lose if the service forbids failing open', async () => {
    await using http = await start(['healthy=false', 'healthy=false'])
    expect(await define(http, { fail_open: false })).toBe('warns: no_address cart.nacos')
    expect([await drainHost(http, 1), await drainHost(http, 2)]).toEqual(['passes', 'passes'])
  })

  test('may lose its only instance', async () => {
    await using http = await start(['healthy=false'])
    expect(await drainHost(http, 1)).toBe('warns: no_address cart.nacos')
  })
})

describe('a drain', () => {
  test('gives the share of a canary to the stable version, but not the reverse', async () => {
    await using http = await start(['', V2], { split: { 'version=v2': 10 } })
    expect(await drainHost(http, 1)).toBe('refuses: empty_share cart.nacos')
    expect(await drainHost(http, 2, '&safe=true')).toBe('refuses: empty_share cart.nacos')
    expect(await drainHost(http, 2)).toBe('warns: empty_share cart.nacos')
    expect(await drainHost(http, 1)).toBe('refuses: no_healthy_instance cart.nacos')
  })

  test('warns of the name of a cluster or a protocol, and is refused if strict', async () => {
    await using http = await start(['clusterName=east&metadata={"protocol":"grpc"}', ''])
    const risks = 'part_unserved _c-east.cart.nacos, part_unserved _grpc._tcp.cart.nacos'
    expect(await drainHost(http, 1, '&safe=true')).toBe(`refuses: ${risks}`)
    expect(await drainHost(http, 1)).toBe(`warns: ${risks}`)
  })

  test.each([
    ['east', '', true],
    ['east', '&nacos=false', false],
    ['east,west', '', false],
    ['west', '', false],
    ['', '', false],
  ])('of the east beside a subscriber of "%s" with "%s" is refused: %s', async (...row) => {
    const [clusters, more, isRefused] = row
    await using http = await start(['clusterName=east', 'clusterName=west'])
    await http.request(`${SUBSCRIBE}&clusters=${clusters}`, undefined, {
      'user-agent': 'Nacos-Java-Client:v1.4.8',
    })
    const verdict = await drain(http, 1, `&clusterName=east${more}`)
    expect(verdict.startsWith('refuses: subscriber_unserved cart.nacos')).toBe(isRefused)
  })
})

describe('min_healthy', () => {
  const BELOW = 'refuses: below_min_healthy cart.nacos'

  test.each([2, '50%', '26%'])('of %s lets two of four instances go', async (minimum) => {
    await using http = await start(['', '', '', ''], { min_healthy: minimum })
    const verdicts = [await drainHost(http, 1), await drain(http, 2), await drainHost(http, 3)]
    expect(verdicts).toEqual(['passes', 'passes', BELOW])
    expect(await reasonsOf(http)).toEqual([])
  })

  test('counts drained instances whose applications have stopped', async () => {
    await using http = await start(['', '', '', ''], { min_healthy: '50%' })
    await drainHost(http, 1)
    await drain(http, 2)
    for (const n of [1, 2]) await instance(http, 'DELETE', n)
    expect(await drainHost(http, 3)).toBe(BELOW)
    expect(await drainHost(http, 3, '&accept=cart.nacos')).toMatch(/^warns/)
    expect(await reasonsOf(http)).toEqual(['below_min_healthy'])
  })

  test('counts instances with a weight of 0', async () => {
    await using http = await start(['weight=0', 'weight=0', '', ''], { min_healthy: '50%' })
    expect(await drainHost(http, 3)).toBe(BELOW)
  })

  test('takes no percentage of an idle colour, and counts none of its instances', async () => {
    const v1 = 'metadata={"version":"v1"}'
    await using http = await start([v1, v1, V2, V2], { route: 'version=v1', min_healthy: '100%' })
    expect(await reasonsOf(http)).toEqual([])
    expect([await drainHost(http, 3), await drainHost(http, 1)]).toEqual(['passes', BELOW])
  })

  test('is reported while it is missed, and then allows the drain of a dead instance', async () => {
    await using http = await start(['', 'healthy=false'], { min_healthy: 3 })
    expect(await reasonsOf(http)).toEqual(['below_min_healthy', 'some_unhealthy'])
    expect(await drainHost(http, 2)).toBe('passes')
    await instance(http, 'POST', 3)
    expect(await reasonsOf(http)).toEqual(['below_min_healthy'])
    await instance(http, 'POST', 4)
    expect(await reasonsOf(http)).toEqual([])
  })

  test('also holds for an only instance', async () => {
    await using http = await start([''], { min_healthy: 1 })
    expect(await drainHost(http, 1)).toMatch(/^refuses: below_min_healthy/)
  })

  test.each(['101%', '-1', '1.5', 'half'])('rejects %s', async (minimum) => {
    await using http = await start([])
    expect(await define(http, { min_healthy: minimum })).toContain('a percentage such as')
  })
})

describe('the first apply with an owner', () => {
  const [FIRST, SECOND] = [{ instances: ['10.0.0.1:80'] }, { instances: ['10.0.0.2:80'] }]

  test.each([
    ['&owner=git&prune=true', 'unlisted'],
    ['&owner=git&prune=false', 'passes'],
  ])('with "%s" beside an instance of an earlier apply: %s', async (more, expected) => {
    await using http = await start([])
    await define(http, FIRST, '')
    expect(await define(http, SECOND, more)).toBe(expected)
  })

  test('asks only once, and not about an instance that was added by hand', async () => {
    await using http = await start(['', '', 'ephemeral=false'])
    await define(http, FIRST, '')
    expect(await define(http, SECOND, '&owner=git&prune=false')).toBe('passes')
    expect(await define(http, SECOND, '&owner=git&prune=true')).toBe('passes')
    expect(await define(http, FIRST, '&owner=other')).toBe('passes')
  })
})

test("an update through Nacos' API keeps a split of 0% that has no owner", async () => {
  await using http = await start(['', V2])
  await define(http, { split: { 'version=v2': 0 } }, '')
  await http.text('PUT /nacos/v1/ns/service?serviceName=cart&protectThreshold=0&metadata={"a":"b"}')
  expect(await http.hosts('serviceName=cart')).toBe('10.0.0.1:80/DEFAULT+')
})
