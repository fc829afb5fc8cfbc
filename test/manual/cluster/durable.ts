import { setTimeout as sleep } from 'node:timers/promises'
import { enterLab, Lab } from './lab.ts'
import { publish, read, Register } from './registers.ts'

const HELP = `node test/manual/cluster/durable.ts SCENARIO:ROUNDS …   (as root: it creates network namespaces)
  kill:60      kill members and etcd processes at random while writing configs and instances
  cut:1        isolate a member, in one direction and in both
  notice:200   measure the time from a publish on one member to a listener on another
`
const NAMES = ['a', 'b', 'c'] as const
const REGISTERS = 5
/** The number of clients per register and member. */
const CLIENTS_EACH = 1

type PublishResult = Awaited<ReturnType<typeof publish>>

async function main(): Promise<void> {
  const scenarios = process.argv.slice(2).map((arg) => {
    const [name = '', rounds] = arg.split(':')
    return { run: { kill, cut, notice }[name], rounds: Number(rounds) }
  })
  if (scenarios.length === 0 || scenarios.some(({ run, rounds }) => !run || !(rounds > 0))) {
    process.stdout.write(HELP)
    return
  }
  if (enterLab()) return
  await using lab = new Lab(NAMES, [], true)
  await Promise.all(NAMES.map((name) => lab.start(name)))
  for (const { run, rounds } of scenarios) await run?.(lab, rounds)
}

async function kill(lab: Lab, rounds: number): Promise<void> {
  const hosts = lab.members.map(({ address }) => address)
  const registers = Array.from({ length: REGISTERS }, (_, i) => new Register(`r${i}`))
  const [first = ''] = hosts
  for (const { dataId } of registers) await publish(first, dataId, 'start')
  const load = new Load(hosts)
  const tasks = registers.flatMap((register) =>
    hosts.flatMap((host) => [
      register.watch(host, () => load.isOver),
      ...Array.from({ length: CLIENTS_EACH }, () => load.change(register, host)),
    ]),
  )
  tasks.push(...hosts.map((host) => load.add(host)))
  for (let round = 1; round <= rounds; round++) {
    const name = NAMES[Math.floor(Math.random() * NAMES.length)] ?? 'a'
    const isEtcd = Math.random() < 0.5
    if (isEtcd) await lab.killEtcd(name)
    else await lab.kill(name)
    await sleep(500 + Math.random() * 2_500)
    if (isEtcd) lab.startEtcd(name)
    else await lab.start(name)
    // Wait for etcd to catch up. Otherwise the next kill would leave two of three nodes
    // unavailable.
    await sleep(2_000)
    print(`${round}: ${isEtcd ? 'etcd' : 'member'} ${name}`, load.report())
  }
  load.isOver = true
  await Promise.all(tasks)
  await sleep(5_000)
  const errors: string[] = []
  for (const register of registers) {
    const last = await Promise.all(hosts.map((host) => read(host, register.dataId)))
    if (new Set(last).size !== 1) errors.push(`members differ: ${last.join(', ')}`)
    errors.push(...register.findViolations(last[0] ?? ''))
    print(register.dataId, register.counts)
  }
  errors.push(...(await load.missing()))
  print('faults', errors.length, ...errors.slice(0, 20))
  print('longest time without a write', `${Math.round(load.longestPauseMs)} ms`)
}

interface Entry {
  readonly kind: 'config' | 'instance'
  readonly name: string
}

/** Writes to all members until `isOver` is set. */
class Load {
  isOver = false
  longestPauseMs = 0
  readonly #hosts: readonly string[]
  readonly #made: Entry[] = []
  #madeAt = performance.now()

  constructor(hosts: readonly string[]) {
    this.#hosts = hosts
  }

  report(): string {
    return `${this.#made.length} new entries, longest pause ${Math.round(this.longestPauseMs)} ms`
  }

  async change(register: Register, host: string): Promise<void> {
    while (!this.isOver) {
      if ((await register.change(host)) === 'made') this.#record()
      await sleep(20 + Math.random() * 100)
    }
  }

  /** Keeps adding new configs and persistent instances. */
  async add(host: string): Promise<void> {
    for (let i = 0; !this.isOver; i++) {
      const name = `${host.replaceAll('.', '-')}-${i}`
      const { outcome } = await publish(host, name, name)
      if (outcome === 'made') this.#record({ kind: 'config', name })
      const ip = `10.${host.at(-1)}.${i >> 8}.${i & 255}`
      if (await register(host, ip)) this.#record({ kind: 'instance', name: ip })
      await sleep(50)
    }
  }

  /** Returns the acknowledged writes that are missing on a member. */
  async missing(): Promise<readonly string[]> {
    const errors: string[] = []
    for (const host of this.#hosts) {
      const ips = await instancesAt(host)
      for (const { kind, name } of this.#made) {
        const isThere = kind === 'instance' ? ips.has(name) : (await read(host, name)) === name
        if (!isThere) errors.push(`lost at ${host}: ${kind} ${name}`)
      }
    }
    return errors
  }

  #record(...made: readonly Entry[]): void {
    const now = performance.now()
    this.longestPauseMs = Math.max(this.longestPauseMs, now - this.#madeAt)
    this.#madeAt = now
    this.#made.push(...made)
  }
}

async function register(host: string, ip: string): Promise<boolean> {
  const query = `serviceName=s&ip=${ip}&port=80&ephemeral=false`
  try {
    const url = `http://${host}:8848/nacos/v1/ns/instance?${query}`
    const response = await fetch(url, { method: 'POST', signal: AbortSignal.timeout(8_000) })
    return response.ok
  } catch {
    return false
  }
}

async function instancesAt(host: string): Promise<ReadonlySet<string>> {
  const response = await fetch(`http://${host}:8848/nacos/v1/ns/instance/list?serviceName=s`)
  const { hosts } = (await response.json()) as {
    readonly hosts: readonly { readonly ip: string }[]
  }
  return new Set(hosts.map(({ ip }) => ip))
}

type Partition = readonly [from: string, to: string]

const CUTS: Readonly<Record<string, readonly Partition[]>> = {
  'c is isolated in both directions': [
    ['a', 'c'],
    ['b', 'c'],
    ['c', 'a'],
    ['c', 'b'],
  ],
  'c receives nothing': [
    ['a', 'c'],
    ['b', 'c'],
  ],
  'c cannot send': [
    ['c', 'a'],
    ['c', 'b'],
  ],
  'all members are isolated': NAMES.flatMap((from) =>
    NAMES.filter((to) => to !== from).map((to): Partition => [from, to]),
  ),
}

async function cut(lab: Lab, rounds: number): Promise<void> {
  const [a = '', , c = ''] = lab.members.map(({ address }) => address)
  await publish(a, 'x', 'before')
  await sleep(1_000)
  for (let round = 0; round < rounds; round++) {
    for (const [name, cuts] of Object.entries(CUTS)) {
      const content = `${round} ${name}`
      for (const link of cuts) lab.cut(...link)
      // Wait until the old leader detects the partition.
      await sleep(6_000)
      const [majority, minority] = [await timed(a, 'x', content), await timed(c, 'y', content)]
      const readable = await read(c, 'x')
      lab.heal()
      const healedAt = performance.now()
      while ((await publish(c, 'x', `${content}, healed`)).outcome !== 'made') await sleep(100)
      while ((await read(a, 'x')) !== `${content}, healed`) await sleep(20)
      const healed = `${Math.round(performance.now() - healedAt)} ms`
      print(name, { majority, minority, readable, healed })
    }
  }
}

async function timed(host: string, dataId: string, content: string): Promise<string> {
  const beganAt = performance.now()
  const { outcome, text }: PublishResult = await publish(host, dataId, content)
  return `${outcome} in ${Math.round(performance.now() - beganAt)} ms: ${text.trim()}`
}

/** Measures the delay from a publish on member a to a listener on member c, `rounds` times. */
async function notice(lab: Lab, rounds: number): Promise<void> {
  const [a = '', , c = ''] = lab.members.map(({ address }) => address)
  const times: number[] = []
  for (let i = 0; i < rounds; i++) {
    const dataId = `n${i}`
    const notified = fetch(`http://${c}:8848/nacos/v1/cs/configs/listener`, {
      method: 'POST',
      headers: { 'long-pulling-timeout': '30000' },
      body: `Listening-Configs=${dataId}%02g%02%01`,
    }).then(async (response) => ({ text: await response.text(), at: performance.now() }))
    await sleep(50)
    const beganAt = performance.now()
    await publish(a, dataId, 'new')
    const { text, at } = await notified
    if (!text.includes(dataId)) throw new Error(`the listener was not notified: ${text}`)
    times.push(at - beganAt)
  }
  times.sort((x, y) => x - y)
  const at = (share: number): string =>
    `${(times[Math.floor(share * times.length)] ?? 0).toFixed(1)} ms`
  print('from publication to listener', { p50: at(0.5), p99: at(0.99), max: at(0.9999) })
}

function print(...values: readonly unknown[]): void {
  process.stdout.write(
    `${values.map((value) => (typeof value === 'string' ? value : JSON.stringify(value))).join('  ')}\n`,
  )
}

await main()
