// An etcd of the operator's own, to which Cairn logs in as a user without the role root.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import type { ClusterResponse } from '../../../src/api/cluster.ts'
import { ignore } from '../../../src/kernel/errors.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { hasEtcd, startEtcds, type EtcdProcess } from '../../support/etcd-process.ts'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

const PASSWORD = 'Secret-1'
const GRANT = 'role grant-permission cairn --prefix readwrite cairn/'
const NO_ETCD = hasEtcd ? '' : '(skipped without etcd)'

async function etcdctl({ url }: EtcdProcess, args: string, input = ''): Promise<void> {
  const all = [`--endpoints=${url}`, '--command-timeout=20s', ...args.split(' ')]
  const running = promisify(execFile)('etcdctl', all, { env: { ...process.env, ETCDCTL_API: '3' } })
  running.child.stdin?.end(input)
  await running
}

const asRoot = (etcd: EtcdProcess, args: string, input?: string) =>
  etcdctl(etcd, `--user=root:${PASSWORD} ${args}`, input)

async function startEtcd(): Promise<EtcdProcess> {
  const [etcd] = (await startEtcds(['a'], ['--bcrypt-cost=4'])) as [EtcdProcess]
  onTestFinished(() => etcd[Symbol.asyncDispose]())
  for (const name of ['root', 'cairn']) {
    await etcdctl(etcd, `user add ${name}:${PASSWORD}`)
    await etcdctl(etcd, `role add ${name}`)
    await etcdctl(etcd, `user grant-role ${name} ${name}`)
  }
  await etcdctl(etcd, GRANT)
  await etcdctl(etcd, 'auth enable')
  return etcd
}

function startCairn(url: string): Promise<TestServer> {
  const file = join(newTempDir(), 'password')
  writeFileSync(file, PASSWORD, { mode: 0o600 })
  const login = ['--cluster.etcd_user=cairn', `--cluster.etcd_password_file=${file}`]
  return TestServer.start({ flags: [`--cluster.etcd=${url}`, ...login] })
}

/** Returns the URL of a proxy that denies the call Status, as etcd 3.6.11 does. */
async function denyStatus(etcd: EtcdProcess): Promise<string> {
  const session = connect(etcd.url).on('error', ignore)
  const proxy = createServer().on('stream', (client: ServerHttp2Stream, headers) => {
    client.on('error', ignore)
    if (headers[':path'] === '/etcdserverpb.Maintenance/Status') {
      const denial = { 'grpc-status': 7, 'grpc-message': 'etcdserver: permission denied' }
      const head = { ':status': 200, 'content-type': 'application/grpc', ...denial }
      return client.resume().respond(head, { endStream: true })
    }
    const upstream = session.request(headers).on('error', ignore)
    let trailers: IncomingHttpHeaders = {}
    upstream.on('trailers', (received) => (trailers = received))
    upstream.on('response', (response) => {
      if (client.destroyed) return
      if ('grpc-status' in response) return client.respond(response, { endStream: true })
      client.respond(response, { waitForTrailers: true })
      upstream.pipe(client.on('wantTrailers', () => client.sendTrailers(trailers)))
    })
    client.on('close', () => upstream.close()).pipe(upstream)
  })
  const port = await freePort()
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    session.destroy()
    proxy.close()
  })
  return `http://127.0.0.1:${port}`
}

async function publish({ url }: TestServer): Promise<string> {
  const body = new URLSearchParams({ dataId: 'a', group: 'g', content: `${Math.random()}` })
  const response = await sendRequest(`${url}/nacos/v1/cs/configs`, { method: 'POST', body })
  return `${response.status} ${await response.text()}`
}

async function expectProblems({ url }: TestServer, codes: readonly string[]): Promise<void> {
  await eventually(async () => {
    const response = await sendRequest(`${url}/cairn/v1/cluster`)
    const { health } = (await response.json()) as ClusterResponse
    expect(health.problems.map(({ code }) => code)).toEqual(codes)
  })
}

test.runIf(hasEtcd)(`Cairn works without the call Status ${NO_ETCD}`, async () => {
  await using cairn = await startCairn(await denyStatus(await startEtcd()))
  expect(await publish(cairn)).toBe('200 true')
  await expectProblems(cairn, [])
  const status = await runCairn(['cluster', 'status', '--strict', `--server=${cairn.url}`])
  expect(status).toMatchObject({ code: 0 })
})

test.runIf(hasEtcd).each([
  {
    change: 'a new password',
    breakIt: ['user passwd cairn --interactive=false', 'Secret-2\n'],
    repair: ['user passwd cairn --interactive=false', `${PASSWORD}\n`],
  },
  {
    change: 'a permission to read only',
    breakIt: [GRANT.replace('readwrite', 'read'), ''],
    repair: [GRANT, ''],
  },
] as const)(`the status names $change until it is undone ${NO_ETCD}`, async (steps) => {
  const etcd = await startEtcd()
  await using cairn = await startCairn(etcd.url)
  expect(await publish(cairn)).toBe('200 true')
  await asRoot(etcd, steps.breakIt[0], steps.breakIt[1])
  expect(await publish(cairn)).toMatch(/^503 .*etcd refuses the user/)
  await expectProblems(cairn, ['etcd_refuses'])
  await asRoot(etcd, steps.repair[0], steps.repair[1])
  await expectProblems(cairn, [])
  expect(await publish(cairn)).toBe('200 true')
})
