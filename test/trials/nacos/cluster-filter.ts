// `cluster-filter.ts [WORD…]` subscribes unmodified clients to one cluster of a service, and then
// gives the service a route that prefers another. Each client must keep its instance, or else the
// route must have warned of it, and the remedy in that warning must work.
import assert from 'node:assert/strict'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import {
  ClientProcess,
  fetchPackages,
  NAMESPACE,
  printRow,
  recordFailure,
  selectByName,
} from './client.ts'
import { CLIENTS, type ClientProgram } from './clients/list.ts'
import { Operator } from './operator.ts'

const LONG_LEASE = 'preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000'
const REMEDY = 'nacos_routing = false'

async function tryClient(program: ClientProgram): Promise<string> {
  await using server = await TestServer.start()
  const operator = new Operator(server)
  const register = (ip: string, clusterName: string): Promise<Response> => {
    const service = { namespaceId: NAMESPACE, groupName: 'G', serviceName: 'cart' }
    const instance = { ip, port: '80', clusterName, metadata: LONG_LEASE }
    return operator.do('POST', '/nacos/v1/ns/instance', { ...service, ...instance })
  }
  const cairn = async (...args: readonly string[]): Promise<string> => {
    const flags = ['--group=G', `--namespace=${NAMESPACE}`, `--server=${server.url}`]
    const { code, stdout, stderr } = await runCairn([...args, ...flags])
    assert.equal(code, 0, stderr)
    return stdout + stderr
  }
  await register('10.0.0.11', 'east')
  await register('10.0.0.21', 'west')
  using client = new ClientProcess(program, `127.0.0.1:${server.http}`)
  const expectList = (expected: string): Promise<void> =>
    eventually(() => assert.equal(client.latest.get('cart'), expected), 30_000)
  assert.equal(await client.answer(), 'ready')
  await client.run('subscribe', 'cart', 'west')
  await expectList('10.0.0.21')

  const output = await cairn('service', 'set', 'cart', 'route=cluster=east;*')
  const isWarned = output.includes(REMEDY)
  assert.equal((await cairn('service', 'show', 'cart')).includes(REMEDY), isWarned)
  if (isWarned) {
    await expectList('')
    await cairn('service', 'set', 'cart', 'nacos_routing=false')
  }
  // A new instance proves that the client's list is later than the route.
  await register('10.0.0.22', 'west')
  await expectList('10.0.0.21,10.0.0.22')
  return isWarned ? `loses its cluster, and is warned of: ${output.trim()}` : 'keeps its cluster'
}

for (const program of selectByName(CLIENTS.filter(({ name }) => /^(Java|Go) /.test(name)))) {
  try {
    fetchPackages(program)
    printRow([program.name, `passed: ${await tryClient(program)}`])
  } catch (error) {
    printRow([program.name, recordFailure(error)])
  }
}
process.exit()
