import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const RAFT = {
  v1: 'POST /nacos/v1/core/ops/raft',
  v2: 'POST /nacos/v2/core/ops/raft',
  v3: 'POST /nacos/v3/admin/core/ops/raft',
}

test.each([RAFT.v1, RAFT.v2])(
  '%s explains the etcd equivalent in the Nacos 2 error format',
  async (route) => {
    await using fixture = new HttpFixture()
    const send = async (form: string): Promise<unknown> => fixture.json(route, form)
    expect(await send('command=transferLeader&value=10.0.0.2:7848')).toEqual({
      code: 500,
      message:
        'this command is not supported, because Raft runs in etcd: use `etcdctl move-leader` to transfer leadership',
      data: null,
    })
    expect(await send('{"command":"removePeer","value":"10.0.0.2:7848"}')).toMatchObject({
      code: 500,
      message: expect.stringContaining('`cairn cluster remove`') as unknown,
    })
    expect(await send('command=constructor&value=1')).toMatchObject({
      code: 500,
      message: 'Not support command : constructor',
    })
  },
)

test('the Nacos 3 route responds as for a disabled function', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text(RAFT.v3, 'command=doSnapshot&value=10.0.0.2:7848&groupId=a')).toBe(
    '501 {"code":40001,"message":"API function disabled.",' +
      '"data":"this command is not supported, because Raft runs in etcd: snapshots are created automatically"}',
  )
  expect(await fixture.text(RAFT.v3, 'command=doSnapshot')).toMatch(/^400 \{"code":10000,.*'value'/)
})

test.each([
  ['POST /nacos/v1/core/cluster/switch/lookup', 200, 200, { code: 500, data: null }],
  ['PUT /nacos/v2/core/cluster/lookup', 0, 501, { code: 40001 }],
  ['PUT /nacos/v3/admin/core/cluster/lookup', 0, 501, { code: 40001 }],
])('%s accepts only the file lookup type', async (route, code, status, refusal) => {
  await using fixture = new HttpFixture()
  expect(await fixture.json(route, 'type=file')).toMatchObject({ code })
  expect(await fixture.json(route, '{"type":"file"}')).toMatchObject({ code })
  const refused = await fixture.request(route, 'type=address-server')
  expect(refused.status).toBe(status)
  expect(JSON.parse(refused.text)).toMatchObject(refusal)
  expect(refused.text).toContain('cluster.members')
  expect((await fixture.request(route)).status).toBe(400)
})
