import { once } from 'node:events'
import { createServer as createHttp, type ServerResponse } from 'node:http'
import { createServer, type AddressInfo, type Server } from 'node:net'
import { MariaDb } from '../../test/support/databases/mariadb.ts'
import { until, CheckBenchFixture } from './fixture.ts'

const PRIMARY = "show global variables where variable_name='read_only'"

type Act = readonly [what: string, act: () => unknown]

interface Checks {
  readonly healthy: boolean
  readonly results: readonly { readonly at: string; readonly error: string }[]
}

/** Makes real servers fail and recover, and prints how long DNS takes to reflect each change. */
export async function runTargets(): Promise<void> {
  await using fixture = await CheckBenchFixture.start()
  await using database = await MariaDb.start()
  const tcp = createServer((socket) => socket.on('error', () => {}))
  const port = await listen(tcp, 0)
  let answer: (response: ServerResponse) => void = ok
  const http = createHttp((_request, response) => answer(response))
  const httpPort = await listen(http, 0)
  // A spare instance, so that each service keeps a healthy one.
  const spare = await listen(createServer().unref(), 0)

  const change = async (what: string, service: string, at: number, act: () => unknown) => {
    const query = `serviceName=${service}&ip=127.0.0.1&port=${at}`
    const read = async (): Promise<Checks> => {
      return JSON.parse(
        await fixture.request('GET', `/cairn/v1/instance/checks?${query}`),
      ) as Checks
    }
    const { healthy } = await read()
    await act()
    const since = Date.now()
    const seconds = await until(async () => (await read()).healthy !== healthy)
    const all = (await read()).results
    const results = all.filter((one) => Date.parse(one.at) >= since)
    const dns = await fixture.healthyInDns(service)
    const found = results.map(({ error }) => error || 'passed').join(', ')
    console.log(`| ${what} | ${seconds.toFixed(1)} s | ${results.length} | ${found} | ${dns} |`)
  }

  const inTurn = async (service: string, at: number, acts: readonly Act[]): Promise<void> => {
    for (const [what, act] of acts) await change(what, service, at, act)
  }

  for (const service of ['db', 'web', 'tcp'])
    await fixture.register(service, '127.0.0.2', spare, 'B')
  await fixture.register('db', '127.0.0.1', database.port)
  await fixture.register('web', '127.0.0.1', httpPort)
  await fixture.register('tcp', '127.0.0.1', port)
  const login = { user: 'check', pwd: 'a check' }
  await fixture.setChecker('db', { type: 'MYSQL', ...login, cmd: PRIMARY })
  await fixture.setChecker('web', { type: 'HTTP', path: '/up' })
  console.log('| event | in DNS after | checks | results | healthy in DNS |')
  console.log('|---|---|---|---|---|')
  await Promise.all([
    inTurn('db', database.port, [
      ['MariaDB: read_only on', () => database.run('set global read_only = on')],
      ['MariaDB: read_only off', () => database.run('set global read_only = off')],
      ['MariaDB: stopped', () => database.stop()],
      ['MariaDB: started', () => database.start()],
    ]),
    inTurn('web', httpPort, [
      ['HTTP: answers 503', () => (answer = unavailable)],
      ['HTTP: answers 200', () => (answer = ok)],
      ['HTTP: takes requests and never answers', () => (answer = () => {})],
      ['HTTP: answers again', () => (answer = ok)],
    ]),
    inTurn('tcp', port, [
      ['TCP: closed', () => once(tcp.close(), 'close')],
      ['TCP: open', () => listen(tcp, port)],
    ]),
  ])
  http.closeAllConnections()
  http.close()
  tcp.close()
}

function unavailable(response: ServerResponse): void {
  response.writeHead(503).end()
}

function ok(response: ServerResponse): void {
  response.end('ok')
}

async function listen(server: Server, port: number): Promise<number> {
  await once(server.listen(port), 'listening')
  return (server.address() as AddressInfo).port
}
