// Forms, repairs, grows, shrinks and upgrades a cluster on booted Debian machines, while clients
// query and write. Fails if a running member loses a query or an acknowledged write.
// Usage: `lifecycle.ts NEW.deb OLD.deb BASE [SCENARIO...]`. See ../README.md.
import assert from 'node:assert/strict'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines, makeImage } from './booted.ts'
import type { DnsTally } from './dns-client.ts'
import type { WriteReport } from './lifecycle-client.ts'
import { logStep } from './set-up.ts'

const OPERATOR = '10.0.0.100'
const QUERIES_PER_SECOND = 50
const HEALTHY_WITHIN_S = 120
/** A checked instance, a name from a zone file and a forwarded name. */
const RECORDS = `web.nacos=${OPERATOR} ns.example.test=192.0.2.1 outside.example.org=192.0.2.7`
const ANSWERS = `
  printf '$TTL 60\\n@ SOA ns admin 1 60 60 60 60\\n@ NS ns\\nns A 192.0.2.1\\n' >/etc/cairn/zones/example.test.zone
  printf '[dns]\\nforward = ["${OPERATOR}"]\\n' >/etc/cairn/conf.d/20-forward.toml`

interface Host {
  /** The member's name, which a replacement may reuse. */
  readonly name: string
  readonly address: string
  readonly machine: string
}

class Trial implements AsyncDisposable {
  readonly #machines = new BootedMachines(images.current)
  /** The running members, each with the client that queries it. */
  readonly #members = new Map<Host, ChildProcessWithoutNullStreams>()
  readonly #hosts = new Set<Host>()
  #writer: ChildProcessWithoutNullStreams | undefined
  #reports: AsyncIterator<string> | undefined
  readonly #booted = new Set<string>()

  get members(): readonly Host[] {
    return [...this.#members.keys()]
  }

  async boot(name: string, number: number, image = images.current): Promise<Host> {
    const machine = this.#booted.has(name) ? `${name}-again${this.#booted.size}` : name
    const host = { name, address: `10.0.0.${number}`, machine }
    this.#booted.add(machine)
    await this.#machines.add(host.machine, host.address, 'systemd', image)
    this.#hosts.add(host)
    this.#machines.operate('ip neigh flush all')
    this.quietly(host, 'cairn health --wait 120')
    return host
  }

  quietly({ machine }: Host, script: string): string {
    return this.#machines.do(machine, `set -e; cd /root; ${script}`)
  }

  /** Runs an operator's command, and logs it with its output. */
  run(host: Host, command: string): string {
    logStep(`${host.name}$ ${command}`)
    const output = this.quietly(host, `exec 2>&1; ${command}`)
    console.log(output.trimEnd().replaceAll(/^/gm, '      '))
    return output
  }

  copy(from: Host, to: Host, file: string): void {
    const pathOn = ({ machine }: Host) =>
      `/proc/${this.#machines.leaderOf(machine)}/root/root/${file}`
    writeFileSync(pathOn(to), readFileSync(pathOn(from)), { mode: 0o600 })
  }

  /** Makes a server serve its network as the manual describes, and starts the clients. */
  async putInUse(host: Host): Promise<void> {
    this.quietly(host, 'cairn user add ops --admin --generate; cairn auth enable --yes')
    const [key] = /\bcairn_\S+/.exec(this.quietly(host, 'cairn key add ops')) ?? []
    this.#writer = this.#begin(`lifecycle-client.ts ${key}`)
    this.#reports = createInterface({ input: this.#writer.stdout })[Symbol.asyncIterator]()
    this.quietly(
      host,
      `${ANSWERS}
      printf '[server]\\nlisten = ["0.0.0.0"]\\n' >/etc/cairn/conf.d/10-network.toml
      systemctl restart cairn; cairn health --wait 120
      cairn register web ${OPERATOR}:80 --persistent --check tcp`,
    )
    await eventually(() =>
      this.#machines.operate(`dig +short @${host.address} web.nacos | grep -x ${OPERATOR}`),
    )
  }

  /** Sends queries and writes to a member from now on. */
  async use(host: Host): Promise<void> {
    const client = this.#begin(`dns-client.ts ${host.address} ${RECORDS}`)
    await once(client.stderr, 'data')
    this.#members.set(host, client)
    await this.checkWrites()
  }

  /** Stops querying a member, and checks that it answered every query. */
  async release(host: Host): Promise<void> {
    const client = this.#members.get(host)
    assert.ok(client)
    this.#members.delete(host)
    client.stdin.end()
    const tallies = JSON.parse(await text(client.stdout)) as Record<string, DnsTally>
    logStep(`queries to ${host.name}: ${JSON.stringify(tallies)}`)
    for (const [transport, { sent, lost, wrong }] of Object.entries(tallies)) {
      const isRight = sent > 0 && lost === 0 && Object.keys(wrong).length === 0
      if (!isRight)
        failures.push(`${host.machine}, ${transport}: ${JSON.stringify({ lost, wrong })}`)
    }
  }

  /** Cuts a host's power and deletes its disk. Writes to the host may be in flight. */
  async destroy(host: Host): Promise<void> {
    if (this.#members.has(host)) await this.release(host)
    this.#saveJournal(host)
    logStep(`${host.name} is destroyed`)
    this.#hosts.delete(host)
    await this.#machines.destroy(host.machine)
    await this.checkWrites()
  }

  async checkWrites(): Promise<void> {
    this.#writer?.stdin.write(`${this.members.map(({ address }) => address).join(' ')}\n`)
    const { lost, ...counts } = JSON.parse((await this.#reports?.next())?.value) as WriteReport
    logStep(`writes: ${JSON.stringify(counts)}`)
    assert.deepEqual(lost, [])
  }

  /** Waits until every member reports no problem and the given tolerance. */
  async expectHealthy(tolerated: number): Promise<void> {
    const verdict = tolerated === 0 ? 'no failure' : `the loss of ${tolerated} member`
    for (const host of this.members) {
      await this.#waitFor(
        host,
        `cairn cluster status | grep -v ^Degraded | grep -q ': tolerates ${verdict}'`,
      )
    }
  }

  /** Admits new hosts with tokens from `via`. Runs one command there and one on each host. */
  async admit(via: Host, ...hosts: readonly Host[]): Promise<void> {
    const output = this.run(via, `cairn cluster token ${hosts.map(({ name }) => name).join(' ')}`)
    const commands = output.match(/cairn cluster join \S+ --token .*/g) ?? []
    assert.equal(commands.length, hosts.length)
    for (const [index, host] of hosts.entries()) {
      this.run(host, commands[index] ?? '')
      this.quietly(host, 'if systemctl is-active -q etcd; then echo two etcds run; exit 1; fi')
      await this.use(host)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of [this.#writer, ...this.#members.values()]) client?.kill()
    for (const host of this.#hosts) {
      this.#saveJournal(host)
      await this.#machines.destroy(host.machine)
    }
    await this.#machines[Symbol.asyncDispose]()
  }

  #saveJournal({ machine }: Host): void {
    const { stdout } = this.#machines.run(machine, 'journalctl -u cairn -u cairn-etcd')
    writeFileSync(join(logs, `${machine}.log`), stdout)
  }

  #begin(program: string): ChildProcessWithoutNullStreams {
    const node = `QUERIES_PER_SECOND=${QUERIES_PER_SECOND} exec ${process.execPath}`
    return this.#machines.begin(`${node} ${import.meta.dirname}/${program}`)
  }

  async #waitFor(host: Host, script: string): Promise<void> {
    const deadline = performance.now() + HEALTHY_WITHIN_S * 1_000
    while (this.#machines.run(host.machine, script).status !== 0) {
      if (performance.now() > deadline) {
        assert.fail(
          `${host.name}: ${script}\n${this.quietly(host, 'cairn cluster status || true')}`,
        )
      }
      await sleep(2_000)
    }
  }
}

/** Turns a server in use into a cluster of three, with four commands. */
async function form(trial: Trial, image = images.current): Promise<void> {
  const a = await trial.boot('a', 1, image)
  await trial.putInUse(a)
  await trial.use(a)
  const others = [await trial.boot('b', 2, image), await trial.boot('c', 3, image)]
  trial.run(a, 'cairn cluster init')
  await trial.admit(a, ...others)
  await trial.expectHealthy(1)
}

/** Replaces the CA as the manual describes. */
async function replaceCa(trial: Trial): Promise<void> {
  const [first, ...others] = trial.members
  assert.ok(first)
  trial.run(first, 'cairn cluster replace-ca')
  for (const host of others) {
    trial.copy(first, host, 'new-ca.pem')
    trial.run(host, 'cairn cluster replace-ca new-ca.pem')
  }
  for (const host of trial.members) {
    trial.run(host, 'cairn cluster replace-ca --finish && rm new-ca.pem')
  }
  await trial.checkWrites()
}

async function formWithOldRelease(trial: Trial): Promise<readonly [Host, Host, Host]> {
  await form(trial, images.old)
  const [a, b, c] = trial.members
  assert.ok(a && b && c)
  // In a cluster's first minute, no member has all records, so a restart waits for every peer.
  await sleep(60_000)
  return [a, b, c]
}

async function upgrade(trial: Trial, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    trial.run(host, 'dpkg -i /new.deb && cairn health --wait 120 && cairn cluster status')
    await trial.checkWrites()
  }
}

async function formAndUpgrade(trial: Trial): Promise<void> {
  const [a, b, c] = await formWithOldRelease(trial)
  await upgrade(trial, [b, c, a])
  for (const host of [a, b, c]) {
    trial.run(host, 'dpkg -i /first.deb && cairn cluster status --wait')
    await trial.checkWrites()
  }
  await trial.expectHealthy(1)
  await upgrade(trial, [b, c, a])
  await trial.expectHealthy(1)
}

async function loseFirstHostAndUpgrade(trial: Trial): Promise<void> {
  const [a, b, c] = await formWithOldRelease(trial)
  await trial.destroy(a)
  await upgrade(trial, [b, c])
  trial.run(b, 'cairn cluster remove a')
  await replaceCa(trial)
  await trial.admit(c, await trial.boot('a', 4))
  await trial.expectHealthy(1)
}

/** Destroys and replaces every member. The first replacement reuses the name and the address. */
async function replaceEach(trial: Trial): Promise<void> {
  for (const [index, lost] of trial.members.entries()) {
    await trial.destroy(lost)
    const [remover, admitter] = trial.members
    assert.ok(remover && admitter)
    trial.run(remover, 'cairn cluster status || true')
    trial.run(remover, `cairn cluster remove ${lost.name}`)
    const number = index === 0 ? Number(lost.address.split('.').at(-1)) : 10 + index
    await trial.admit(
      admitter,
      await trial.boot(index === 0 ? lost.name : `new-${lost.name}`, number),
    )
    await trial.expectHealthy(1)
  }
}

/** Grows to five members, and then removes a destroyed member and a running one. */
async function growAndShrink(trial: Trial): Promise<void> {
  const [lost, running, kept] = trial.members
  assert.ok(lost && running && kept)
  const added = [await trial.boot('d', 21), await trial.boot('e', 22)] as const
  await trial.admit(kept, ...added)
  await trial.expectHealthy(2)
  await trial.destroy(lost)
  trial.run(added[0], `cairn cluster remove ${lost.name}`)
  await trial.release(running)
  await trial.checkWrites()
  trial.run(added[1], `cairn cluster remove ${running.name}`)
  await trial.expectHealthy(1)
  await trial.destroy(running)
  trial.run(kept, 'cairn cluster status --strict')
}

const SCENARIOS = new Map<string, (trial: Trial) => Promise<void>>([
  ['new', form],
  ['upgraded', formAndUpgrade],
  ['first-host-lost', loseFirstHostAndUpgrade],
])

const [newPackage = '', oldPackage = '', base = '', ...chosen] = process.argv.slice(2)
assert.notEqual(base, '', 'usage: lifecycle.ts NEW.deb OLD.deb BASE [SCENARIO...]')
using work = mkdtempDisposableSync(join(tmpdir(), 'cairn-lifecycle-'))
const imageOf = (name: string, installed: string): string =>
  makeImage(join(work.path, name), base, { installed, next: newPackage })
const images = { current: imageOf('current', newPackage), old: imageOf('old', oldPackage) }
const logs = mkdtempDisposableSync(join(tmpdir(), 'cairn-lifecycle-logs-')).path
const failures: string[] = []
logStep(`the journals will be in ${logs}`)
for (const name of chosen.length > 0 ? chosen : SCENARIOS.keys()) {
  const start = SCENARIOS.get(name)
  assert.ok(start, `the scenarios are ${[...SCENARIOS.keys()].join(', ')}`)
  logStep(`scenario ${name}`)
  await using trial = new Trial()
  await start(trial)
  await replaceEach(trial)
  await growAndShrink(trial)
  if (start === form) await replaceCa(trial)
  await trial.expectHealthy(1)
  for (const host of trial.members) await trial.release(host)
}
assert.deepEqual(failures, [])
logStep('all: nothing wrong')
