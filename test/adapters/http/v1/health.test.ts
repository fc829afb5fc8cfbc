import { expect, test } from 'vitest'
import { findService } from '../../../../src/core/registry/state.ts'
import { ref } from '../../../core/registry/build.ts'
import { REFUSED, HEALTHY_TARGET } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

const NS = '/nacos/v1/ns'
const ONE = 'serviceName=db&ip=10.0.0.1&port=3306'
const CLUSTER = 'serviceName=db&clusterName=DEFAULT&checkPort=80&useInstancePort4Check=true'

async function withOne(ephemeral = false): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  await fixture.text(
    `POST ${NS}/instance`,
    `${ONE}&ephemeral=${ephemeral}&metadata=health.check=true`,
  )
  return fixture
}

function checker(config: object): string {
  return `${CLUSTER}&healthChecker=${encodeURIComponent(JSON.stringify(config))}`
}

test('an operator can set health only where no checker runs, as in Nacos', async () => {
  await using fixture = await withOne()
  const setHealth = (form: string): Promise<string> =>
    fixture.text(`PUT ${NS}/health/instance`, form)
  expect(await setHealth(`${ONE}&healthy=false`)).toBe(
    '400 health check is still working, service: DEFAULT_GROUP@@db, cluster: DEFAULT',
  )
  expect(await fixture.text(`PUT ${NS}/cluster`, checker({ type: 'NONE' }))).toBe('ok')
  expect(await setHealth(`${ONE}&healthy=false`)).toBe('ok')
  expect(await fixture.hosts('serviceName=db&healthyOnly=false')).toBe('10.0.0.1:3306/DEFAULT+')
  expect(await fixture.json(`GET ${NS}/instance?${ONE}`)).toMatchObject({ healthy: false })
  // Resumed checks do not overwrite the operator's value.
  expect(await fixture.text(`PUT ${NS}/cluster`, checker({ type: 'TCP' }))).toBe('ok')
  fixture.clock.pass(60_000)
  expect(await fixture.json(`GET ${NS}/instance?${ONE}`)).toMatchObject({ healthy: false })
  expect(await setHealth(ONE)).toBe("400 Param 'healthy' is required.")
})

test('the checker of a cluster is shown, without its password', async () => {
  await using fixture = await withOne()
  const update = `PUT ${NS}/cluster`
  const shown = async (): Promise<unknown> => {
    return (await fixture.json(`GET ${NS}/service?serviceName=db`))['clusters']
  }
  const http = { type: 'HTTP', path: '/up?a=1', headers: 'a:b|c:d', expectedResponseCode: 204 }
  expect(await fixture.text(update, `${checker(http)}&metadata=a=b`)).toBe('ok')
  expect(await shown()).toEqual([{ name: 'DEFAULT', healthChecker: http, metadata: { a: 'b' } }])
  const mysql = { type: 'MYSQL', user: 'u', pwd: 'secret', cmd: 'select 1' }
  expect(await fixture.text(update, checker(mysql))).toBe('ok')
  // A console sends back the blank password that it received.
  expect(await fixture.text(update, checker({ ...mysql, pwd: '' }))).toBe('ok')
  expect(await shown()).toMatchObject([{ healthChecker: { ...mysql, pwd: '' } }])
  const service = findService(fixture.member.registry.snapshot, ref('db'))
  const [settings] = service?.settings.clusters.values() ?? []
  expect(settings?.checker).toMatchObject({ password: 'secret' })
  // An update of the service leaves its clusters alone.
  await fixture.text(`PUT ${NS}/service`, 'serviceName=db&protectThreshold=0.5')
  expect(await shown()).toMatchObject([{ healthChecker: { user: 'u' } }])
})

test.each<[string, string]>([
  [checker({ type: 'NOPE' }), "400 Param 'healthChecker' is illegal"],
  [checker({ type: 'HTTP', path: '/a b' }), "400 Param 'healthChecker' is illegal"],
  [checker({ type: 'HTTP', headers: 'a:b\r\nc:d' }), "400 Param 'healthChecker' is illegal"],
  [checker({ type: 'HTTP', expectedResponseCode: 1 }), "400 Param 'healthChecker' is illegal"],
  ['serviceName=db&clusterName=DEFAULT', "400 Param 'checkPort' is required."],
  [
    checker({ type: 'TCP' }).replace('=db', '=d-none'),
    '400 service not found:DEFAULT_GROUP@@d-none',
  ],
])('PUT cluster with %s', async (form, answer) => {
  await using fixture = await withOne()
  expect(await fixture.text(`PUT ${NS}/cluster`, form)).toContain(answer)
})

test('opt-in checks detect a process that sends heartbeats but hangs', async () => {
  await using fixture = await withOne(true)
  const isHealthy = async (): Promise<unknown> => {
    return (await fixture.json(`GET ${NS}/instance?${ONE}`))['healthy']
  }
  const beatFor = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i += 5) {
      fixture.clock.pass(5_000)
      await fixture.text(`PUT ${NS}/instance/beat?${ONE}`)
    }
  }
  await beatFor(25)
  expect(await isHealthy()).toBe(true)
  fixture.prober.targets.set('10.0.0.1:3306', REFUSED)
  await beatFor(25)
  expect(await isHealthy()).toBe(false)
  fixture.prober.targets.set('10.0.0.1:3306', HEALTHY_TARGET)
  await beatFor(25)
  expect(await isHealthy()).toBe(true)
  // Once checks are turned off, their last result no longer applies.
  fixture.prober.targets.set('10.0.0.1:3306', REFUSED)
  await beatFor(25)
  await fixture.text(`POST ${NS}/instance`, ONE)
  await beatFor(5)
  expect(await isHealthy()).toBe(true)
})
