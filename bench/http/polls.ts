import { connect, type Socket } from 'node:net'

import { round, type Row } from '../dns/report.ts'
import type { Cairn } from '../dns/subjects.ts'
import { cpuSince, readCpu, readRss, sleep } from '../process.ts'

/** Below `http.connections_per_client_max`. */
const CLIENTS_PER_ADDRESS = 1_600
const ROUNDS = 4
const PATH = '/nacos/v1/cs/configs'

/** Measures the cost of a config change that many long-polling clients wait for. */
export async function measurePolls({ subject, httpPort }: Cairn, count: number): Promise<Row[]> {
  const { pid } = subject
  const rows: Row[] = []
  let md5 = await publish(httpPort, 'content 0')
  await sleep(1_000)
  const empty = readRss(pid)
  const polls = await Promise.all(Array.from({ length: count }, (_, n) => Poll.open(httpPort, n)))
  for (let change = 1; change <= ROUNDS; change++) {
    let before = readCpu(pid)
    for (const poll of polls) poll.send(md5)
    while ((await countWaiting(httpPort)) < count) await sleep(500)
    const microsPerPoll = cpuSince(pid, before).run / 1_000 / count
    const bytes = readRss(pid) - empty
    await countDelay(httpPort)
    before = readCpu(pid)
    const started = performance.now()
    const answered = Promise.all(polls.map((poll) => poll.answered))
    md5 = await publish(httpPort, `content ${change}`)
    await answered
    const seconds = (performance.now() - started) / 1_000
    const cpu = cpuSince(pid, before)
    rows.push({
      change: String(change),
      'KB each': round((bytes * 1_000) / count, 1),
      'µs CPU per poll': round(microsPerPoll, 0),
      's until all polls return': round(seconds, 2),
      's CPU': round(cpu.run / 1e9, 3),
      's waiting for CPU': round(cpu.wait / 1e9, 2),
      'longest delay, ms': round((await countDelay(httpPort)) * 1_000, 0),
    })
  }
  for (const poll of polls) poll.close()
  return rows
}

class Poll {
  readonly #socket: Socket
  #answered: PromiseWithResolvers<void> = Promise.withResolvers()

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk) => {
      if (chunk.toString('latin1').startsWith('HTTP/1.1 200')) this.#answered.resolve()
      else this.#answered.reject(new Error(`unexpected poll response: ${chunk.toString('latin1')}`))
    })
  }

  static async open(port: number, n: number): Promise<Poll> {
    const localAddress = `127.0.0.${2 + Math.floor(n / CLIENTS_PER_ADDRESS)}`
    const socket = connect({ port, host: '127.0.0.1', localAddress, noDelay: true })
    await new Promise((resolve, reject) => {
      socket.once('connect', resolve)
      socket.once('error', reject)
    })
    return new Poll(socket)
  }

  send(md5: string): void {
    this.#answered = Promise.withResolvers()
    const body = `Listening-Configs=app.yaml%02DEFAULT_GROUP%02${md5}%01`
    const head = [
      `POST ${PATH}/listener HTTP/1.1`,
      'host: 127.0.0.1',
      'long-pulling-timeout: 120000',
      'content-type: application/x-www-form-urlencoded',
      `content-length: ${body.length}`,
    ]
    this.#socket.write(`${head.join('\r\n')}\r\n\r\n${body}`)
  }

  get answered(): Promise<void> {
    return this.#answered.promise
  }

  close(): void {
    this.#socket.destroy()
  }
}

/** Publishes the config and returns its MD5. */
async function publish(port: number, content: string): Promise<string> {
  const url = `http://127.0.0.1:${port}${PATH}?dataId=app.yaml&group=DEFAULT_GROUP`
  const response = await fetch(`${url}&content=${encodeURIComponent(content)}`, { method: 'POST' })
  if (!response.ok) throw new Error(await response.text())
  const got = await fetch(url)
  await got.text()
  return got.headers.get('content-md5') ?? ''
}

function countWaiting(port: number): Promise<number> {
  return read(port, 'cairn_config_polls')
}

/** Returns the longest event-loop delay since the last scrape, in seconds. */
function countDelay(port: number): Promise<number> {
  return read(port, 'cairn_eventloop_delay_seconds{quantile="1"}')
}

async function read(port: number, metric: string): Promise<number> {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  const line = page.split('\n').find((one) => one.startsWith(`${metric} `))
  return Number(line?.slice(metric.length) ?? Number.NaN)
}
