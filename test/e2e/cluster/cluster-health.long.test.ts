import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import type { ClusterResponse } from '../../../src/api/cluster.ts'
import { showClusterStatus } from '../../../src/app/cli/cluster/status.ts'
import { checkServer } from '../../../src/app/cli/doctor/server-checks.ts'
import { ignore } from '../../../src/kernel/errors.ts'
import { FakeUpstream } from '../../adapters/dns/forward/fake-upstream.ts'
import { makeClusterCertificates } from '../../support/cluster-certificates.ts'
import { EtcdProcess, hasEtcd, startEtcds } from '../../support/etcd-process.ts'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const RULES = join(import.meta.dirname, '../../../grafana/alerts/cairn.rules.yml')
const CAN_RUN = hasEtcd && spawnSync('promtool', ['--version']).error === undefined
const ETCD_VERSION = spawnSync('etcd', ['--version'], { encoding: 'utf8' }).stdout ?? ''
const ZONE = '$TTL 60\n@ SOA ns hostmaster 1 60 60 60 60\n@ NS ns\nns A 10.0.0.1\n'
const SECRET = '00112233445566778899aabbccddeeff'

const quotaOf = (mebibytes: number): string => `--quota-backend-bytes=${mebibytes * 2 ** 20}`

async function etcdctl({ url }: EtcdProcess, args: string, input = ''): Promise<string> {
  const env = { ...process.env, ETCDCTL_API: '3' }
  const running = promisify(execFile)('etcdctl', [`--endpoints=${url}`, ...args.split(' ')], {
    env,
  })
  // A command that reads no input may have exited already. Its exit code tells of any failure.
  running.child.stdin?.on('error', () => {}).end(input)
  return (await running).stdout
}

/**
 * Writes to etcd as another program would, until its file has the given size. The file can grow by
 * a few MiB more, because the next write copies the page that holds the last values.
 */
async function fill(etcd: EtcdProcess, mebibytes: number): Promise<void> {
  for (;;) {
    const [{ Status: status }] = JSON.parse(await etcdctl(etcd, 'endpoint status -w json'))
    if (status.dbSize >= mebibytes * 2 ** 20) return
    await etcdctl(etcd, 'put other', 'x'.repeat(2 ** 19))
  }
}

async function publish({ url }: TestServer, content: string): Promise<void> {
  const body = new URLSearchParams({ dataId: 'app', group: 'g', content })
  expect((await sendRequest(`${url}/nacos/v1/cs/configs`, { method: 'POST', body })).status).toBe(
    200,
  )
}

async function problemsOf({ url }: TestServer): Promise<readonly string[]> {
  const { health } = (await (
    await sendRequest(`${url}/cairn/v1/cluster`)
  ).json()) as ClusterResponse
  return [...new Set(health.problems.map(({ code }) => code))]
}

async function statusOf({ url }: TestServer, strict: boolean) {
  let text = ''
  const write = (part: string) => void (text += part)
  const args = { verb: 'status', output: 'table', strict, wait: false } as const
  const code = await showClusterStatus(args, { url, write, writeStderr: write })
  return { code, text }
}

/** Checks which alerts fire if the servers' current metrics stay as they are for 20 minutes. */
async function expectAlerts(
  servers: readonly TestServer[],
  code?: string,
  alert?: string,
): Promise<void> {
  const rules = readFileSync(RULES, 'utf8')
  const series = []
  for (const [index, { url }] of servers.entries()) {
    const metrics = await eventually(async () => {
      const text = await (await sendRequest(`${url}/metrics`)).text()
      const rows = [...text.matchAll(/^cairn_cluster_problems\{problem="(\w+)".* 1$/gm)]
      expect([...new Set(rows.map((row) => row[1]))]).toEqual(code === undefined ? [] : [code])
      return text
    })
    series.push({ series: `up{job="cairn",instance="${index}"}`, values: '1+0x20' })
    for (const [, name = '', labels, value] of metrics.matchAll(
      /^(cairn_\w+)(?:\{(.*)\})? (\S+)$/gm,
    )) {
      // A busy test host must not fire the alerts about delays.
      if (!rules.includes(name) || /(?:bucket|late_seconds|loop\w+)$/.test(name)) continue
      const all = [`job="cairn",instance="${index}"`, labels].filter(Boolean).join()
      series.push({ series: `${name}{${all}}`, values: `${value}+0x20` })
    }
  }
  const expected = alert === undefined ? [] : [{ labels: `{alertname="${alert}"}`, value: 1 }]
  const query = { expr: 'count by (alertname) (ALERTS)', eval_time: '20m', exp_samples: expected }
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [query] }]
  const file = join(servers[0]?.folder ?? '', 'alerts.yml')
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }))
  const { stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })
  expect(stdout + stderr).toContain('SUCCESS')
}

interface Expected {
  readonly code: string
  readonly text: RegExp
  readonly alert: string
}

/** Checks that `cluster status`, `doctor` and exactly one alert name a problem. */
async function expectNamed(servers: readonly TestServer[], { code, text, alert }: Expected) {
  await eventually(async () => {
    for (const server of servers) expect(await problemsOf(server)).toEqual([code])
    for (const server of servers.slice(0, 1)) {
      expect(await statusOf(server, true)).toEqual({ code: 1, text: expect.stringMatching(text) })
      expect((await statusOf(server, false)).code).toBe(0)
      const { findings } = await checkServer(server.url, undefined)
      const finding = findings.find(({ check }) => check === 'members')
      expect(finding?.status).toMatch(/warn|fail/)
      expect(finding?.message).toMatch(text)
    }
  })
  await expectAlerts(servers, code, alert)
}

async function expectHealthy(servers: readonly TestServer[]): Promise<void> {
  await eventually(async () => {
    for (const server of servers) expect(await problemsOf(server)).toEqual([])
  })
}

test.skipIf(!CAN_RUN)(
  'each fault of a cluster is named until it is fixed (skipped without etcd and promtool)',
  async () => {
    await using stack = new AsyncDisposableStack()
    const names = ['a', 'b', 'c']
    const etcds = (await startEtcds(names, [quotaOf(64)])).map((etcd) => stack.use(etcd))
    const [firstEtcd, , lastEtcd] = etcds as [EtcdProcess, EtcdProcess, EtcdProcess]
    const keys = stack.adopt(makeDirectory(), (path) => rmSync(path, { recursive: true }))
    makeClusterCertificates(keys, names)
    const ports = [await freeHttpPort(), await freeHttpPort(), await freeHttpPort()]
    const members = names.map((name, i) => `${name}=127.0.0.1:${ports[i]}`)
    const start = async (name: string, folder: string) => {
      const flags = [
        '--config=cairn.toml',
        `--server.name=${name}`,
        `--peer.port=${ports[names.indexOf(name)]}`,
        `--cluster.members=${members.join()}`,
        `--cluster.etcd=${etcds.map(({ url }) => url).join()}`,
        `--cluster.ca=${keys}/ca.crt`,
        `--cluster.cert=${keys}/${name}.crt`,
        `--cluster.key=${keys}/${name}.key`,
      ]
      return stack.use(await TestServer.start({ flags }, folder))
    }
    const upstream = stack.use(await FakeUpstream.start())
    const create = (name: string) => {
      const folder = makeDirectory()
      const forward = name === 'c' ? '' : `forward = ["${upstream.address}"]`
      writeFileSync(join(folder, 'cairn.toml'), `[dns]\ncookie_secret = "${SECRET}"\n${forward}\n`)
      mkdirSync(join(folder, 'zones'))
      writeFileSync(join(folder, 'zones/a.test.zone'), ZONE)
      return start(name, folder)
    }
    const [a, b, first] = await Promise.all([create('a'), create('b'), create('c')])
    let c = first
    const sync = async (): Promise<string> => {
      const command = ['cluster', 'sync', 'a', '--config=cairn.toml', `--http.port=${c.http}`]
      const { code, stdout, stderr } = await runCairn(command, { folder: c.folder })
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
      return stdout
    }

    const forwarder = {
      code: 'setting_differs',
      text: /dns\.forward differs on c from a, b/,
      alert: 'CairnClusterProblem',
    }
    await expectNamed([a, b, c], forwarder)
    // Authentication is disabled, so this caller is an administrator.
    expect((await sendRequest(`${c.url}/cairn/v1/cluster/shared-settings?name=a`)).status).toBe(403)
    expect(await sync()).toContain(`dns.forward = ["${upstream.address}"]`)
    c.signal('SIGHUP')
    await expectHealthy([a, b, c])
    await c.stop()
    c = await start('c', c.folder)
    const all = [a, b, c]
    await expectHealthy(all)
    const healthy = /^Healthy: tolerates the loss of 1 member\n/
    // Each request assesses the cluster anew. So soon after a restart, a late reply from a member
    // or from etcd can degrade one assessment although the previous one found no problem.
    await eventually(async () => {
      expect(await statusOf(a, true)).toEqual({ code: 0, text: expect.stringMatching(healthy) })
    })
    await expectAlerts(all)

    writeFileSync(join(c.folder, 'zones/a.test.zone'), `${ZONE}www A 10.0.0.2\n`)
    await expectNamed(all, {
      code: 'zone_differs',
      text: /a\.test\. differs on c/,
      alert: 'CairnClusterProblem',
    })
    await sync()
    await expectHealthy(all)

    await lastEtcd.kill()
    await expectNamed(all, {
      code: 'etcd_down',
      text: /etcd on c is unreachable/,
      alert: 'CairnEtcdDown',
    })
    lastEtcd.start()
    await expectHealthy(all)

    await publish(a, 'kept')
    await fill(firstEtcd, 52)
    await expectNamed(all, {
      code: 'etcd_nearly_full',
      text: /etcd on a uses \d+% of its quota of 64 MiB/,
      alert: 'CairnClusterProblem',
    })

    for (const etcd of etcds) await etcd.kill()
    for (const etcd of etcds) {
      rmSync(join(etcd.folder, 'data'), { recursive: true })
      etcd.start(etcds.map(({ place }) => place))
    }
    await expectNamed(all, {
      code: 'data_lost',
      text: /etcd has lost the cluster's data/,
      alert: 'CairnClusterProblem',
    })
  },
)

/**
 * A gRPC proxy that makes etcd 3.4 behave like 3.6 towards a user without the role `root`: the
 * status has a quota, here of 4 MiB, and `Compact` is denied.
 */
async function startRestrictingProxy(etcd: EtcdProcess, mayCompact: () => boolean) {
  const upstream = connect(etcd.url).on('error', () => undefined)
  const server = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    const path = headers[':path'] ?? ''
    const head = { ':status': 200, 'content-type': 'application/grpc' }
    stream.on('error', () => undefined)
    if (path.endsWith('/Compact') && !mayCompact()) {
      const denial = { 'grpc-status': '7', 'grpc-message': 'etcdserver: permission denied' }
      return stream.respond({ ...head, ...denial }, { endStream: true })
    }
    const call = upstream.request(headers).on('error', () => undefined)
    let trailers: IncomingHttpHeaders = {}
    const keepStatus = ({ 'grpc-status': status }: IncomingHttpHeaders) => {
      trailers = { 'grpc-status': status }
    }
    call.on('response', keepStatus).on('trailers', keepStatus)
    stream.respond(head, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers(trailers)).pipe(call)
    if (!path.endsWith('/Status')) return void call.pipe(stream)
    void buffer(call).then((frame) => {
      const extended = Buffer.concat([frame, Buffer.of(12 << 3, 0x80, 0x80, 0x80, 2)])
      extended.writeUInt32BE(extended.length - 5, 1)
      return stream.end(extended)
    }, ignore)
  })
  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  const dispose = () => {
    upstream.destroy()
    server.close()
  }
  return { url: `http://127.0.0.1:${port}`, [Symbol.dispose]: dispose }
}

async function expectRefusedCompaction(a: TestServer): Promise<void> {
  let version = 0
  await eventually(async () => {
    await publish(a, `${version++}`.padEnd(50_000, 'x'))
    expect(a.log.map(({ event }) => event)).toContain('compaction_refused')
  })
  await expectNamed([a], {
    code: 'compaction_refused',
    text: /refuses compaction/,
    alert: 'CairnClusterProblem',
  })
}

test.skipIf(!CAN_RUN)(
  'a refused compaction is named until the user may compact (skipped without etcd and promtool)',
  async () => {
    await using etcd = await EtcdProcess.start()
    let mayCompact = false
    using proxy = await startRestrictingProxy(etcd, () => mayCompact)
    await using a = await TestServer.start({ flags: [`--cluster.etcd=${proxy.url}`] })
    await expectRefusedCompaction(a)
    mayCompact = true
    await expectHealthy([a])
    await expect(etcdctl(etcd, 'get x --rev=2')).rejects.toThrow('has been compacted')
  },
)

test.runIf(CAN_RUN && /Version: 3\.[6-9]/.test(ETCD_VERSION))(
  'etcd refuses the compaction until the user has the role root (skipped without etcd 3.6 in PATH)',
  async () => {
    const [started] = (await startEtcds(['a'], [quotaOf(16)])) as [EtcdProcess]
    await using etcd = started
    using folder = new DisposableStack()
    const path = folder.adopt(makeDirectory(), (made) => rmSync(made, { recursive: true }))
    writeFileSync(join(path, 'password'), SECRET, { mode: 0o600 })
    for (const name of ['root', 'cairn']) {
      await etcdctl(etcd, `user add ${name}:${SECRET}`)
      await etcdctl(etcd, `role add ${name}`)
      await etcdctl(etcd, `user grant-role ${name} ${name}`)
    }
    await etcdctl(etcd, 'role grant-permission cairn --prefix readwrite cairn/')
    await etcdctl(etcd, 'auth enable')
    const login = ['--cluster.etcd_user=cairn', `--cluster.etcd_password_file=${path}/password`]
    await using a = await TestServer.start({ flags: [`--cluster.etcd=${etcd.url}`, ...login] })
    await expectRefusedCompaction(a)
    await etcdctl(etcd, `--user=root:${SECRET} user grant-role cairn root`)
    await expectHealthy([a])
  },
)
