import { expect, test } from 'vitest'
import { showClusterStatus, showOwner } from '../../../../src/app/cli/cluster/status.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { freePort } from '../../../support/free-port.ts'

function stats(name: string, isSettled: boolean) {
  const figures = { answersPerSecond: null, clients: null, cpu: null, load: null, revision: null }
  const host = { startedAt: 0, freeBytes: 0, certificateEndsAt: null, owned: null, hears: null }
  return { name, ...host, ...figures, isSettled }
}

test('the status shows the commit of each member that reports one', async () => {
  await using fixture = new HttpFixture()
  fixture.members = fixture.members.map((member, index) => {
    return { ...member, version: '1.2.3', commit: index === 0 ? '1a2b3c4d' : undefined }
  })
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const status = async (output: 'table' | 'json'): Promise<string> => {
    let printed = ''
    await showClusterStatus(
      { verb: 'status', strict: false, wait: false, output },
      { url, write: (text) => (printed += text), writeStderr: () => undefined },
    )
    return printed
  }
  expect(await status('table')).toMatch(
    /SERVER +COMMIT .*\n.* 1\.2\.3 +1a2b3c4d .*\n.* 1\.2\.3 +- /,
  )
  expect(JSON.parse(await status('json'))).toMatchObject(
    ['1a2b3c4d', null, null].map((commit) => ({ version: '1.2.3', commit })),
  )
  expect(await fixture.json('GET /cairn/v1/cluster')).toMatchObject({
    members: [{ commit: '1a2b3c4d' }, { commit: null }, { commit: null }],
  })
})

test('the status names the state of a member unless it is the usual one', async () => {
  const hosts = [stats('m1', true), { ...stats('m2', false), states: ['loading'] }]
  await using fixture = new HttpFixture({ hostStats: { list: async () => hosts } })
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  let printed = ''
  await showClusterStatus(
    { verb: 'status', strict: false, wait: false, output: 'table' },
    { url, write: (text) => (printed += text), writeStderr: () => undefined },
  )
  expect(printed.match(/^State of \w+: \w+/gm)).toEqual(['State of m2: loading'])
})

test('--wait returns when every member is up and has settled, and says what it waits for', async () => {
  const waits: string[] = []
  const list = async () => [
    stats('m1', true),
    stats('m2', waits.length > 1),
    { ...stats('m3', true), states: waits.length > 2 ? [] : ['regaining'] },
  ]
  await using fixture = new HttpFixture({ hostStats: { list } })
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const writeStderr = (text: string): void => {
    waits.push(text)
    fixture.members = Array.from(fixture.members, (member) => ({ ...member, state: 'UP' }))
  }
  const args = { verb: 'status', strict: false, wait: true, output: 'json' } as const
  expect(await showClusterStatus(args, { url, write: () => undefined, writeStderr })).toBe(0)
  expect(waits).toEqual([
    'Waiting: not up: 10.0.0.2, 10.0.0.3\n',
    'Waiting: clients are still moving, as seen by 10.0.0.2\n',
    'Waiting: no stable majority yet on m3\n',
  ])
})

test('--wait reads the URL again, because a starting server writes a new key', async () => {
  const settled = ['m1', 'm2', 'm3'].map((name) => stats(name, true))
  await using fixture = new HttpFixture({ hostStats: { list: async () => settled } })
  fixture.members = Array.from(fixture.members, (member) => ({ ...member, state: 'UP' }))
  const started = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const context = {
    url: `http://127.0.0.1:${await freePort()}`,
    write: () => undefined,
    writeStderr: () => void (context.url = started),
  }
  const args = { verb: 'status', strict: false, wait: true, output: 'json' } as const
  expect(await showClusterStatus(args, context)).toBe(0)
})

test('cluster owner names the member whose address it prints', async () => {
  await using fixture = new HttpFixture()
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const printed: string[] = []
  const write = (text: string): void => void printed.push(text)
  const args = { verb: 'owner', service: 'db', namespace: '', group: '', output: 'table' } as const
  await showOwner(args, { url, zone: 'nacos', write, writeStderr: write })
  const owner = fixture.members.find(({ address }) => `${address}\n` === printed[0])
  expect(printed).toEqual([`${owner?.address}\n`, `member ${owner?.name}\n`])
})
