// Follows docs/services/ordinary-programs.md on booted Debian machines: one Cairn server, two nginx
// hosts with cairn-cli, and a client behind Unbound.
// Usage: `register-unit.ts NEW.deb NEW-CLI.deb BASE [SCENARIO...]`. See ../README.md.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { readRecipe } from './page-blocks.ts'
import { logStep } from './set-up.ts'

const GUIDE = 'docs/services/ordinary-programs.md'
const ADDRESSES = { cairn: '10.0.0.1', a: '10.0.0.11', b: '10.0.0.12' } as const
const WEB_HOSTS = ['a', 'b'] as const
const RESOLVER = '10.0.0.100'
const ROUNDS = 10
const UNIT = 'cairn-register@nginx'
const FILE = '/etc/cairn/services/nginx.toml'

const [serverPackage = '', cliPackage = '', base = '', ...selected] = process.argv.slice(2)
await using machines = new BootedMachines(base)
const work = join(machines.directory, 'operator.files')
mkdirSync(join(work, 'services'), { recursive: true })

for (const [name, address] of Object.entries(ADDRESSES)) {
  await machines.add(name, address)
  machines.operate(`ssh-keyscan ${address} 2>/dev/null >>/root/.ssh/known_hosts`)
  copyFileSync(
    name === 'cairn' ? serverPackage : cliPackage,
    join(machines.directory, name, 'p.deb'),
  )
  machines.do(name, 'dpkg -i /p.deb; rm /p.deb')
}
machines.do('cairn', `echo 'nameserver ${RESOLVER}' >/etc/resolv.conf`)
// The client keeps no address beyond its TTL, so a grace would only make every stop slower.
machines.do(
  'cairn',
  `mkdir -p /etc/systemd/system/cairn.service.d
  printf '[Service]\\nEnvironment=CAIRN_DNS_GRACE=0s\\n' >/etc/systemd/system/cairn.service.d/grace.conf
  systemctl daemon-reload`,
)
machines.do('cairn', recipe('serve-network', 'docs/install/packages.md'))
const [key = ''] = /cairn_\S+/.exec(machines.do('cairn', recipe('account'))) ?? []
const ENVIRONMENT = `CAIRN_SERVER=http://${ADDRESSES.cairn}:8848 CAIRN_KEY=${key}`
for (const host of WEB_HOSTS) machines.do(host, recipe('register-nginx').replace('YOUR-KEY', key))
await expectInDns('a', 'b')
assert.equal(processCount('a'), 0)
assert.doesNotMatch(machines.do('a', 'ss -lntu'), /:(?:53|8848|9848) /)
logStep('web.nacos has both hosts, which run no Cairn process and open no Cairn port')

const SCENARIOS: Readonly<Record<string, () => Promise<void>>> = {
  restarts,
  freeze,
  drain,
  outage,
  crash,
  files,
  names,
  ansible,
  shutdown,
}
for (const [name, run] of Object.entries(SCENARIOS)) {
  if (selected.length > 0 && !selected.includes(name)) continue
  try {
    await run()
  } catch (error) {
    console.log(machines.run('a', "journalctl -u 'cairn-register@*' -n 60 --no-pager").stdout)
    throw error
  }
}

async function restarts(): Promise<void> {
  const config = `server:
    interface: ${RESOLVER}
    access-control: 10.0.0.0/24 allow
    module-config: "iterator"
    username: ""
    chroot: ""
    pidfile: ""
    use-syslog: no
stub-zone:
    name: "nacos"
    stub-addr: ${ADDRESSES.cairn}\n`
  writeFileSync(join(work, 'unbound.conf'), config)
  using _ = machines.begin(`exec unbound -d -c ${work}/unbound.conf`)
  await eventually(() => {
    assert.match(machines.operate(`dig +noall +answer @${RESOLVER} web.nacos`), /\s5\s+IN\s+A\s/)
  })
  using client = machines.begin(
    `exec ${process.execPath} test/trials/cluster/web-client.ts ${RESOLVER} web.nacos`,
  )
  const seconds: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    for (const host of WEB_HOSTS) {
      // The pause makes every restart long enough to fail requests that still reach the host.
      seconds.push(secondsOf(host, 'systemctl stop nginx'))
      await sleep(500)
      machines.do(host, 'systemctl start nginx')
    }
  }
  for (const host of WEB_HOSTS) machines.do(host, 'systemctl restart nginx')
  await expectInDns('a', 'b')
  client.stdin.end()
  const outcomes = JSON.parse(await text(client.stdout)) as Record<string, number>
  const range = `${Math.min(...seconds)} to ${Math.max(...seconds)} s`
  logStep(`${ROUNDS + 1} restarts of each host; stops took ${range}: ${JSON.stringify(outcomes)}`)
  assert.deepEqual(Object.keys(outcomes).toSorted(), [ADDRESSES.a, ADDRESSES.b])
}

async function freeze(): Promise<void> {
  const frozenAt = performance.now()
  try {
    machines.signal('a', 'SIGSTOP')
    await expectInDns('b')
    logStep(`a frozen host left DNS after ${secondsSince(frozenAt)} s`)
    assert.doesNotMatch(machines.do('cairn', 'cairn why web'), /drained/)
  } finally {
    machines.signal('a', 'SIGCONT')
  }
  await expectInDns('a', 'b')
}

async function drain(): Promise<void> {
  machines.do('cairn', `cairn instance drain web ${ADDRESSES.a}:80`)
  machines.do('a', 'systemctl restart nginx')
  await expectLog(/stays drained/)
  await expectInDns('b')
  machines.do('cairn', `cairn instance undrain web ${ADDRESSES.a}:80`)
  await expectInDns('a', 'b')
  logStep("an operator's drain survives a restart")
}

async function outage(): Promise<void> {
  machines.do('a', 'systemctl stop nginx')
  machines.do('cairn', `cairn instance delete web ${ADDRESSES.a}:80; systemctl stop cairn`)
  const times = ['start', 'stop', 'start'].map((verb) => {
    const seconds = secondsOf('a', `systemctl ${verb} nginx`)
    if (verb === 'start') machines.do('a', `systemctl start ${UNIT}`)
    return `${verb} ${seconds} s`
  })
  // A queued job would keep a boot from finishing.
  assert.equal(machines.do('a', 'systemctl list-jobs --no-legend'), '')
  assert.equal(processCount('a'), 1)
  machines.do('cairn', 'systemctl start cairn')
  const startedAt = performance.now()
  await expectInDns('a', 'b')
  logStep(
    `with Cairn stopped: ${times.join(', ')}; in DNS ${secondsSince(startedAt)} s after Cairn`,
  )
  await eventually(() => assert.equal(processCount('a'), 0))

  const pid = machines.do('cairn', 'systemctl show -P MainPID cairn').trim()
  machines.do('cairn', `kill -STOP ${pid}`)
  const [stop, start] = ['stop', 'start'].map((verb) => secondsOf('a', `systemctl ${verb} nginx`))
  machines.do('a', `systemctl start ${UNIT}`)
  machines.do('cairn', `kill -CONT ${pid}`)
  await eventually(() => assert.equal(processCount('a'), 0))
  await expectInDns('a', 'b')
  assert.doesNotMatch(machines.do('cairn', 'cairn why web'), /drain|leaving/)
  logStep(`with Cairn frozen: stop ${stop} s, start ${start} s`)
}

async function crash(): Promise<void> {
  machines.do('a', 'journalctl --rotate --vacuum-time=1us; kill -KILL $(cat /run/nginx.pid)')
  await expectLog(/is drained[^]*Stopped cairn-register/)
  assert.doesNotMatch(journal(), /waiting/)
  await expectInDns('b')
  machines.do('a', 'systemctl start nginx')
  await expectInDns('a', 'b')
  logStep('after a crash, the unit drains without waiting')
}

async function files(): Promise<void> {
  const edits: readonly (readonly [string, RegExp])[] = [
    [`sed -i s/check/chekc/ ${FILE}`, /nginx\.toml:3:1: .*chekc/],
    [`rm ${FILE}`, /nginx\.toml: no such file/],
    [`sed -i s/5s/4s/ ${FILE}`, /10\.0\.0\.12\/nginx/],
  ]
  for (const [edit, message] of edits) {
    machines.do('a', `cp ${FILE} /saved; ${edit}; systemctl restart nginx`)
    await expectLog(message)
    await eventually(() => machines.do('a', `systemctl is-failed ${UNIT}`))
    assert.match(journal(), /is drained[^]*waiting[^]*no longer drained/)
    await expectInDns('a', 'b')
    machines.do('a', `systemctl is-active nginx && cp /saved ${FILE} && systemctl start ${UNIT}`)
    machines.do('a', 'journalctl --rotate --vacuum-time=1us')
  }
  logStep('an invalid, missing or conflicting file fails the unit, and nginx stays in DNS')

  machines.do('a', `printf '[service.slow]\\ninstances = [":80"]\\nttl = "150s"\\n' >>${FILE}`)
  machines.do('a', `systemctl reload ${UNIT}`)
  await eventually(() => assert.deepEqual(resolve('slow'), [ADDRESSES.a]))
  await addReplacement('slow')
  const seconds = secondsOf('a', 'systemctl stop nginx')
  await expectLog(/callers may use nginx for \d+ s after it stops/)
  machines.do('a', `! systemctl is-failed ${UNIT} && cp /saved ${FILE} && systemctl start nginx`)
  await expectInDns('a', 'b')
  assert.deepEqual(resolve('slow'), [ADDRESSES.b])
  logStep(`with a TTL of 150 s, stopping took ${seconds} s and logged a warning`)
}

async function names(): Promise<void> {
  const name = String.raw`app@eu\x2dwest:1`
  machines.do(
    'a',
    `set -e
    printf '[Service]\\nExecStart=sh -c "sleep 3; exec python3 -m http.server 81 -d /srv"\\n' \\
      >/etc/systemd/system/app@.service
    printf '[service.app]\\ninstances = [":81"]\\n' >'/etc/cairn/services/${name}.toml'
    systemctl enable --now 'cairn-register@${name}'`,
  )
  await eventually(() => assert.deepEqual(resolve('app'), [ADDRESSES.a]))
  await addReplacement('app')
  machines.do('a', `systemctl stop '${name}'`)
  assert.match(machines.do('cairn', 'cairn why app'), /drained/)
  machines.do('a', `systemctl start '${name}'`)
  await eventually(() => assert.doesNotMatch(machines.do('cairn', 'cairn why app'), /drained/))
  assert.match(machines.do('a', 'ss -lnt'), /:81 /)
  await expectInDns('a', 'b')
  logStep(`${name}.service, which listens late, returns to DNS once it listens`)
}

async function ansible(): Promise<void> {
  execFileSync('dpkg-deb', ['-x', cliPackage, join(work, 'cli')])
  writeFileSync(join(work, 'services/all.toml'), recipe('all-programs'))
  writeFileSync(join(work, 'apply.yml'), recipe('ansible-apply'))
  writeFileSync(join(work, 'unit.yml'), recipe('ansible-unit'))
  writeFileSync(join(work, 'nginx.toml'), machines.do('b', `cat ${FILE}`))
  writeFileSync(join(work, 'hosts'), `[web]\n${ADDRESSES.b} ansible_user=admin\n`)
  const play = (args: string): string => {
    const env = `${ENVIRONMENT} PATH=${work}/cli/usr/bin:$PATH ANSIBLE_HOME=${work} LC_ALL=C.UTF-8`
    const script = `cd ${work}; ${env} ansible-playbook -i hosts ${args} </dev/null 2>&1 | cat`
    const output = machines.operate(script)
    return /changed=\d+.*failed=\d+/.exec(output)?.[0].replace(/ +unreachable=0 +/, ' ') ?? output
  }
  for (const [args, changed] of [
    ['apply.yml --check', 1],
    ['apply.yml', 1],
    ['apply.yml', 0],
    ['apply.yml --check', 0],
  ] as const) {
    assert.equal(play(args), `changed=${changed} failed=0`, args)
  }
  writeFileSync(join(work, 'services/invalid.toml'), '[service.x]\ninstancez = []\n')
  assert.equal(play('apply.yml --check'), 'changed=0 failed=1')
  machines.do('b', `systemctl disable --now ${UNIT}; rm ${FILE} /etc/cairn/register.env`)
  assert.equal(play('unit.yml'), 'changed=4 failed=0')
  assert.equal(play('unit.yml'), 'changed=0 failed=0')
  await expectInDns('a', 'b')
  logStep('both playbooks report changes only when they make or would make them')
}

/** Must run last, because the machine stays off. */
async function shutdown(): Promise<void> {
  const init = `/proc/${machines.leaderOf('b')}`
  const start = performance.now()
  machines.do('b', 'systemctl --no-block poweroff')
  await expectInDns('a')
  assert.match(machines.operate(`curl -sI ${ADDRESSES.b}`), /^HTTP\S+ 200/)
  assert.match(machines.do('cairn', 'cairn why web'), /drained/)
  await eventually(() => assert.equal(existsSync(init), false))
  logStep(
    `a host that shuts down leaves DNS while nginx still runs; off after ${secondsSince(start)} s`,
  )
}

/** Adds `b` to a service of `a`, because the unit does not drain a service's last instance. */
async function addReplacement(service: string): Promise<void> {
  machines.do('cairn', `cairn register ${service} ${ADDRESSES.b}:80 --persistent`)
  await eventually(() => assert.deepEqual(resolve(service), [ADDRESSES.a, ADDRESSES.b]))
}

function recipe(name: string, document: string = GUIDE): string {
  return readRecipe(document, name)
}

function resolve(service: string): readonly string[] {
  const answer = machines.operate(`dig +short +tries=1 @${ADDRESSES.cairn} _all.${service}.nacos`)
  return answer.split('\n').filter(Boolean).toSorted()
}

async function expectInDns(...hosts: readonly (keyof typeof ADDRESSES)[]): Promise<void> {
  const expected = hosts.map((host) => ADDRESSES[host])
  await eventually(async () => {
    await sleep(200)
    assert.deepEqual(resolve('web'), expected)
  }, 60_000)
}

function journal(): string {
  return machines.do('a', `journalctl -u ${UNIT} -o cat --no-pager`)
}

async function expectLog(pattern: RegExp): Promise<void> {
  await eventually(async () => {
    await sleep(200)
    assert.match(journal(), pattern)
  }, 60_000)
}

function processCount(host: string): number {
  return Number(machines.do(host, 'readlink /proc/[0-9]*/exe | grep -c /cairn/ || true'))
}

function secondsSince(start: number): number {
  return Math.round((performance.now() - start) / 100) / 10
}

function secondsOf(host: string, script: string): number {
  const start = performance.now()
  machines.do(host, script)
  return secondsSince(start)
}
