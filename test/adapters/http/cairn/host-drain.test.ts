import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const API = '/nacos/v3/admin/ns/instance'
const MARK = 'metadata={"host-drain":"true"}'

test.for([
  ['script', true],
  ['script', false],
  ['client', true],
  ['client', false],
] as const)(
  'the mark of a host drain keeps the drain of a %s (ephemeral: %s)',
  async ([drainer, ephemeral]) => {
    await using fixture = new HttpFixture()
    const id = `serviceName=a&ip=127.0.0.1&port=1&ephemeral=${ephemeral}`
    const metadata = JSON.stringify(drainer === 'client' ? { 'dns.drain': 'true' } : { v: '1' })
    await fixture.text(`POST ${API}`, `${id}&metadata=${metadata}`)
    if (drainer === 'script') await fixture.text('POST /cairn/v1/instance/drain', `${id}&owner=ci`)
    const host = async (): Promise<unknown> =>
      JSON.parse(await fixture.text('GET /cairn/v1/host?ip=127.0.0.1'))
    const before = await host()
    const drain = drainer === 'script' ? { owner: 'ci' } : { by: 'metadata' }

    await fixture.text(`PUT ${API}/partial`, `${id}&enabled=false&${MARK}`)
    expect(await host()).toMatchObject({
      instances: [{ reason: 'switched_off', hasHostDrainKey: true, drain }],
    })

    await fixture.text(`PUT ${API}/partial`, `${id}&enabled=true`)
    await fixture.text(`DELETE /cairn/v1/instance/drain?${id}&owner=host-drain`)
    const instances = JSON.stringify([{ ip: '127.0.0.1', port: 1, ephemeral }])
    await fixture.text(`DELETE ${API}/metadata/batch?serviceName=a&instances=${instances}&${MARK}`)
    expect(await host()).toEqual(before)
    expect(await fixture.text('GET /cairn/v1/service?serviceName=a')).not.toContain('host-drain')
  },
)
