// The hosts of `availability.ts`, set up as the manual describes, and their traffic.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterResponse } from '../../../src/api/cluster.ts'
import { guideAccount } from '../../support/databases/guide-account.ts'
import { fetchPackages } from '../nacos/client.ts'
import { java } from '../nacos/clients/list.ts'
import { LoggedHosts } from './logged-hosts.ts'
import { readBlocks, readRecipe } from './page-blocks.ts'
import { HOSTS, NAMES, type Name } from './set-up.ts'

export const DATABASES = { db1: '10.0.0.12', db2: '10.0.0.13' } as const
export const WEB_HOSTS = { web1: '10.0.0.21', web2: '10.0.0.22' } as const
/** The hosts that resolve through glibc, named after their method. */
export const CLIENTS = { floating: '10.0.0.31', dnsmasq: '10.0.0.32' } as const
const FLOATING_ADDRESS = '10.0.0.53'
export const JAVA_ADDRESS = '10.9.0.1'
export const FLEET_SIZE = 60

export type Database = keyof typeof DATABASES
export type WebHost = keyof typeof WEB_HOSTS

const OPERATOR = '10.0.0.100'
const PROGRAMS = 'docs/services/ordinary-programs.md'
const MEMBERS = Object.values(HOSTS)
const NACOS_SERVERS = MEMBERS.map((address) => `${address}:8848`).join()
const SERVERS = MEMBERS.map((address) => `http://${address}:8848`).join()
const JAVA = java('2.5.1')
const DRIVERS = join(import.meta.dirname, '../nacos/clients')
/** The shell of a database host expands this to its version of PostgreSQL. */
const PG_VERSION = '$(ls /etc/postgresql)'
export const PG_UNIT: string = `postgresql@${PG_VERSION}-main`
const PG_DATA = `/var/lib/postgresql/${PG_VERSION}/main`
const PG_ACCESS = `cd /etc/postgresql/${PG_VERSION}/main
  echo "listen_addresses = '*'" >conf.d/network.conf
  echo 'host postgres monitor 10.0.0.0/24 scram-sha-256' >>pg_hba.conf
  echo 'host replication postgres 10.0.0.0/24 trust' >>pg_hba.conf`
const DB_FILE = `[service.db]
instances = ["${DATABASES.db1}:5432", "${DATABASES.db2}:5432"]
check = { type = "postgres", user = "monitor", password_file = "monitor.password" }
route = "role=primary"`
const CONFIG_FILE = '/etc/nginx/conf.d/site.conf'
const CONFIG_UNIT = `DATA_ID=site.conf
GROUP=G
FILE=${CONFIG_FILE}
RUN='systemctl --job-mode=fail try-reload-or-restart nginx'`

/** Returns the commands for `hosts` in a section of "Connect hosts to a cluster". */
function commandsOf(section: string, hosts: string): string {
  const blocks = readBlocks('cluster-clients.md').filter(({ heading, script }) => {
    return heading === section && script.startsWith(`# on ${hosts}\n`)
  })
  assert.notEqual(blocks.length, 0, `${section} has no block for ${hosts}`)
  return blocks.map(({ script }) => script).join('')
}

/** The constructor's image has `cairn-cli` installed. */
export class Site extends LoggedHosts {
  readonly #keys = { ops: '', apps: '' }

  /** Boots the members from `image`, and makes `a` a server in use. */
  async bootMembers(image: string): Promise<void> {
    for (const name of NAMES) await this.machines.add(name, HOSTS[name], 'systemd', image)
    this.do('a', `echo 'nameserver ${OPERATOR}' >/etc/resolv.conf`)
    this.do('a', readRecipe('docs/install/packages.md', 'serve-network'))
    const keyFrom = (script: string): string => /cairn_\S+/.exec(this.do('a', script))?.[0] ?? ''
    this.#keys.apps = keyFrom(readRecipe(PROGRAMS, 'account'))
    // The Nacos clients share the key, and also read configs.
    this.do('a', 'cairn role grant apps client@public')
    this.#keys.ops = keyFrom('cairn key add ops')
    for (const name of NAMES) this.do(name, 'cairn health --wait 120')
  }

  formWithTokens(): void {
    const output = this.do('a', 'cairn cluster init; cairn cluster token b c')
    const [first = '', second = ''] = output.match(/cairn cluster join \S+ --token .*/g) ?? []
    this.do('b', first)
    this.do('c', second)
  }

  async addDatabases(): Promise<void> {
    for (const [name, address] of Object.entries(DATABASES)) {
      await this.machines.add(name, address)
      this.do(name, PG_ACCESS)
    }
    await this.waitFor('db1', `systemctl start ${PG_UNIT}`)
    this.sql('db1', guideAccount('PostgreSQL'))
    await this.makeReplica('db2', 'db1')
    writeFileSync(this.pathOn('a', 'root/db.toml'), DB_FILE)
    this.do('a', '(umask 077; echo secret >monitor.password); cairn apply db.toml')
  }

  sql(host: Database, statement: string): string {
    return this.do(host, `cd /; sudo -u postgres psql -Atc "${statement}"`)
  }

  async makeReplica(host: Database, primary: Database): Promise<void> {
    const copy = `pg_basebackup -R -c fast -h ${DATABASES[primary]} -D ${PG_DATA}`
    const script = `cd /; rm -rf ${PG_DATA}; sudo -u postgres ${copy}`
    await this.waitFor(host, `${script}; systemctl start ${PG_UNIT}`)
  }

  async addWebHosts(): Promise<void> {
    // The list of servers replaces the single server in the guide to `cairn-register@`.
    const register = readRecipe(PROGRAMS, 'register-nginx')
      .replace(/^sudo install[^]*?^END\n/m, () => commandsOf('Commands and units', 'app'))
      .replace('YOUR-KEY', this.#keys.apps)
    for (const [name, address] of Object.entries(WEB_HOSTS)) {
      await this.machines.add(name, address)
      await this.waitFor(name, 'systemctl start nginx')
      this.do(name, register)
      writeFileSync(this.pathOn(name, 'etc/cairn/config-site.env'), CONFIG_UNIT)
      this.do(name, 'systemctl enable --now cairn-config@site')
    }
  }

  async addClientHosts(): Promise<void> {
    for (const [name, address] of Object.entries(CLIENTS)) {
      await this.machines.add(name, address)
      copyFileSync(join(import.meta.dirname, 'sample-client.ts'), this.pathOn(name, 'client.mts'))
    }
    this.do('floating', commandsOf('Floating address', 'app'))
    await this.waitFor('dnsmasq', commandsOf('Local dnsmasq', 'app'))
  }

  addFloatingAddress(): void {
    for (const name of NAMES) this.do(name, commandsOf('Floating address', 'a, b and c'))
  }

  /** Starts the lookups and requests of a client host. */
  startLookups(host: keyof typeof CLIENTS): void {
    const enter = ['-t', this.machines.leaderOf(host), '-a', '-r', '-w']
    // Each call of getaddrinfo needs a thread until it returns.
    const variables = ['UV_THREADPOOL_SIZE=256', 'LD_LIBRARY_PATH=/usr/lib/cairn/lib']
    const node = ['env', '-i', ...variables, '/usr/lib/cairn/node']
    this.start(`${host}.samples`, [...enter, ...node, '/client.mts', host, 'web.nacos', 'db.nacos'])
  }

  /** Starts the Nacos clients, and the queries that the operator host sends to each member. */
  async startApplications(): Promise<void> {
    fetchPackages(JAVA)
    const inside = this.machines.inside()
    const home = ['env', `JAVA_TOOL_OPTIONS=-Duser.home=${this.logs} -XX:TieredStopAtLevel=1`]
    const login = [NACOS_SERVERS, '', 'apps', this.#keys.apps]
    const client = this.start('java.out', [...inside, ...home, ...JAVA.run(DRIVERS), ...login])
    client.stdin?.write(`register orders ${JAVA_ADDRESS} 80\nlisten site.conf\n`)
    const node = (file: string) => [...inside, process.execPath, join(import.meta.dirname, file)]
    const fleet = [NACOS_SERVERS, this.#keys.apps, String(FLEET_SIZE)]
    this.start('fleet.out', [...node('fleet-client.ts'), ...fleet])
    await this.waitFor('dnsmasq', `getent hosts orders.G.nacos 10-9-1-${FLEET_SIZE}.nacos`)
    const names = ['db.nacos', 'orders.G.nacos', '_all.fleet.nacos']
    this.start('members.samples', [...node('sample-client.ts'), MEMBERS.join(), ...names])
  }

  /** Publishes a config from an application host, and waits until every client has it. */
  async changeConfig(from: WebHost): Promise<void> {
    const content = `# ${Date.now()}`
    const access = `CAIRN_SERVER=${SERVERS} CAIRN_KEY=${this.#keys.ops}`
    this.do(from, `printf '${content}' | ${access} cairn config set site.conf - --group G`)
    for (const host of Object.keys(WEB_HOSTS)) {
      await this.waitFor(host, `grep -qx '${content}' ${CONFIG_FILE}`, 60)
    }
    const [md5 = ''] = this.do(from, `md5sum ${CONFIG_FILE}`).split(' ')
    const deadline = performance.now() + 60_000
    while (!readFileSync(join(this.logs, 'java.out'), 'utf8').includes(md5)) {
      assert.ok(performance.now() < deadline, 'the Java client has not received the config')
      await sleep(200)
    }
  }

  /** Drops all packets between a member and some addresses, until the result is disposed. */
  block(member: Name, addresses: readonly string[]): Disposable {
    const set = `{ ${addresses.join(', ')} }`
    const drop = (hook: string, field: string): string =>
      `chain ${hook} { type filter hook ${hook} priority 0; ip ${field} ${set} drop; };`
    const nft = (input: string): void => {
      execFileSync('nsenter', ['-t', this.machines.leaderOf(member), '-n', 'nft', input])
    }
    nft(`table ip trial { ${drop('input', 'saddr')} ${drop('output', 'daddr')} }`)
    return { [Symbol.dispose]: () => nft('delete table ip trial') }
  }

  /** Returns true if a member has the floating address. */
  holdsAddress(member: Name): boolean {
    return this.do(member, 'ip -br addr').includes(`${FLOATING_ADDRESS}/`)
  }

  findEtcdLeader(): Name | undefined {
    const header = `Authorization: Bearer ${this.#keys.ops}`
    const text = this.do('a', `curl -s -H '${header}' 127.0.0.1:8848/cairn/v1/cluster`)
    const { leader } = JSON.parse(text) as ClusterResponse
    return NAMES.find((name) => name === leader)
  }

  grpcConnectionsOf(member: Name): number {
    const curl = `curl -s -H 'Authorization: Bearer ${this.#keys.ops}' 127.0.0.1:8848/metrics`
    return Number(/^cairn_grpc_connections (\d+)/m.exec(this.do(member, curl))?.[1])
  }

  async waitUntilHealthy(): Promise<void> {
    for (const name of NAMES) await this.waitFor(name, 'cairn cluster status --strict')
  }
}
