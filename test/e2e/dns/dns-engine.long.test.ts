import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { isBatchEngineAvailable } from '../../adapters/dns/udp-batch/availability.ts'
import { dig, HAS_DIG } from '../../support/dig.ts'
import { queryOverTcp, DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const BAD_SETTINGS = 78

/** Node options under which the batched engine cannot work, with the expected log message. */
const WITHOUT: readonly (readonly [how: string, options: string, why: RegExp])[] = [
  ['without node:ffi', '--no-experimental-ffi', /^this version of Node.js has no node:ffi$/],
  [
    'without the permission for it',
    // Every permission except FFI, as an operator unaware of FFI would grant them.
    '--permission --allow-fs-read=* --allow-fs-write=* --allow-worker --allow-child-process --allow-net',
    /--allow-ffi/,
  ],
]

/** Returns the UDP engine that the metrics report. */
async function engineOf(server: TestServer): Promise<string> {
  const text = await (await sendRequest(`${server.url}/metrics`)).text()
  const found = [...text.matchAll(/^cairn_dns_engine_info\{engine="(\w+)"\} 1$/gm)]
  return found.map(([, engine]) => engine).join(' ')
}

async function expectAnswers(server: TestServer): Promise<void> {
  using client = new DnsClient(server.dns)
  expect(rcodeOf(await client.query('nacos', 'SOA'))).toBe('NOERROR')
  expect(rcodeOf(await queryOverTcp(server.dns, 'nacos', 'SOA'))).toBe('NOERROR')
  if (HAS_DIG) expect(dig(server.dns, 'nacos SOA').status).toBe('NOERROR')
}

describe.each(WITHOUT)('%s', (_, options, why) => {
  const env = { NODE_OPTIONS: options }

  test('falls back to Node’s sockets for UDP and logs the reason once', async () => {
    const flags = ['--dns.engine=auto', '--dns.workers=2']
    await using server = await TestServer.start({ flags, env })
    await expectAnswers(server)
    expect(await engineOf(server)).toBe('dgram')
    const lines = server.log.filter(({ event }) => event === 'dns_engine_dgram')
    expect(lines).toHaveLength(1)
    expect(lines[0]?.level).toBe('warn')
    expect(lines[0]?.['why']).toMatch(why)
  })

  test('a server that requires the batched engine does not start', async () => {
    const { code, stdout, stderr } = await runCairn(
      ['--http.port=0', '--dns.port=0', '--dns.engine=batch'],
      { env },
    )
    expect(code).toBe(BAD_SETTINGS)
    expect(stdout).toBe('')
    const found = stderr.split('\n').filter((line) => line.startsWith('cairn: '))
    expect(found).toHaveLength(1)
    expect(found[0]).toContain('dns.engine = "batch" does not work on this host: ')
  })
})

test('`npm start` prints the banner and the log, and no Node warnings', async () => {
  const { scripts } = JSON.parse(readFileSync(`${ROOT}/package.json`, 'utf8')) as {
    readonly scripts: Readonly<Record<string, string>>
  }
  const data = makeDirectory()
  const flags = `--http.port=0 --dns.port=0 --dns.workers=2 --server.data-dir=${data}`
  const child = spawn('sh', ['-c', `${scripts['start']} ${flags}`], { cwd: ROOT })
  const exited = once(child, 'exit')
  let stdout = ''
  let stderr = ''
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
  try {
    await eventually(() => expect(stdout).toContain('/readyz'))
    // Once the workers answer, any warnings of theirs have been printed.
    const port = Number(/^ {2}dns +\S+:(\d+) /m.exec(stdout)?.[1])
    using client = new DnsClient(port)
    await client.query('nacos', 'SOA')
  } finally {
    child.kill('SIGTERM')
    await exited
  }
  expect(stdout + stderr).not.toContain('Warning')
  expect(stderr.split('\n').filter((line) => line !== '' && !line.startsWith('{'))).toEqual([])
})

/** Counts the real-time threads of a process. SCHED_RR is 2 (sched(7), proc(5)). */
function realtimeThreads(pid: number): number {
  const policies = readdirSync(`/proc/${pid}/task`).map((thread) => {
    const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, 'utf8')
    // Skip the name, which may contain any character. The state is field 3 and the policy is field
    // 41.
    return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[38]) & 0xff
  })
  return policies.filter((policy) => policy === 2).length
}

describe.each(isBatchEngineAvailable ? ['batch', 'dgram'] : ['dgram'])(
  'the engine %s',
  (engine) => {
    const running = sharedServer(async () => {
      return await TestServer.start({ flags: [`--dns.engine=${engine}`, '--dns.workers=2'] })
    })

    test('runs when selected, without a fallback warning', async () => {
      await expectAnswers(running())
      expect(await engineOf(running())).toBe(engine)
      expect(running().log.map(({ event }) => event)).not.toContain('dns_engine_dgram')
    })

    test('names its threads dns-N', async () => {
      await expectAnswers(running())
      const { pid } = running()
      const names = readdirSync(`/proc/${pid}/task`).map((thread) =>
        readFileSync(`/proc/${pid}/task/${thread}/comm`, 'utf8').trim(),
      )
      expect(names).toContain('dns-0')
      expect(names).toContain('dns-1')
    })

    test('has no real-time threads by default', () => {
      expect(realtimeThreads(running().pid)).toBe(0)
    })
  },
)

const WITHOUT_NICE = ['setpriv', '--bounding-set', '-sys_nice', '--inh-caps', '-sys_nice', '--']
const isRoot = process.getuid?.() === 0
if (!isRoot) console.warn('not root: whether threads may go before others is not tried')

describe.skipIf(!isBatchEngineAvailable || !isRoot)('real-time scheduling', () => {
  test('applies only to the DNS workers', async () => {
    const flags = ['--dns.workers=2', '--dns.engine=batch', '--dns.realtime=true']
    await using server = await TestServer.start({ flags })
    await expectAnswers(server)
    expect(realtimeThreads(server.pid)).toBe(2)
  })

  test('is reported if denied, and the server keeps running', async () => {
    const flags = ['--dns.engine=batch', '--dns.workers=1', '--dns.realtime=true']
    await using server = await TestServer.start({ flags, wrapper: WITHOUT_NICE })
    expect(await server.logged('dns_realtime_refused')).toMatchObject({ code: 'EPERM' })
    await expectAnswers(server)
    expect(realtimeThreads(server.pid)).toBe(0)
  })
})
