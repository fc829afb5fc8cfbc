import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { eventually } from '../../support/server.ts'
import type { UpdateClient, UpdateSite } from './site.ts'
import { readRecipe } from '../cluster/page-blocks.ts'

const [PRIMARY, SECONDARY, CHILD] = ['10.0.0.10', '10.0.0.11', '10.5.0.1']
const ZONES = { 'corp.example': 'db.corp', '7.0.10.in-addr.arpa': 'db.10.0.7' }
const KEYS = { dhcp: 'sha512', admin: 'sha1', xfr: 'sha384', rndc: 'sha256' }
const KEA_PORT = 53_002
const APEX =
  '$TTL 60\n@ SOA ns1.corp.example. root.corp.example. 100 1h 15m 1w 60\n@ NS ns1.corp.example.\n'
/** Makes commands use this trial's own Cairn and BIND. */
const PRELUDE = `cd bind; export CAIRN_CONFIG=$PWD/cairn.toml
rndc() { command rndc -k rndc.key "$@"; }\n`

const recipe = (name: string): string => readRecipe('docs/dns/bind.md', name)

/** Replaces a BIND primary by docs/dns/bind.md, and goes back. */
export const FROM_BIND: UpdateClient = {
  name: 'BIND',
  async run(site) {
    const run = (script: string): string => site.run(PRELUDE + script)
    const ask = (server: string, questions: string): string =>
      run(`dig +noall +answer +nottlid @${server} ${questions} | tr -s '\t ' ' ' | sort`)
    await using socket = createSocket('udp4')
    const lease = async (host: number): Promise<void> => {
      socket.send(encodeLease(host), KEA_PORT, '127.0.0.1')
      const questions = `pc${host}.corp.example -x 10.0.7.${host}`
      await eventually(() => assert.equal(ask(SECONDARY, questions).split('\n').length, 2))
    }
    const stop = (name: string): string =>
      run(`kill $(cat ${name}.pid)
      while ss -Hlnu src ${PRIMARY} | grep -q ':${name === 'staged' ? 5300 : 53} '; do sleep 0.1; done`)
    const startCairn = (name: string, port: number): Promise<void> => {
      const settings = recipe('settings')
        .replace('5300', `${port}`)
        .replace('/etc/cairn/', '')
        .replace('"127.0.0.1"', '"127.0.0.2"')
      site.write('bind/cairn.toml', `${settings}\n[http]\nport = 8850\n`)
      return site.startDaemon(name, `${PRELUDE}echo $$ >${name}.pid; exec cairn`, /readyz/)
    }
    await startSite(site)
    for (const host of [21, 22, 23]) await lease(host)
    run('test -s db.corp.jnl; if grep pc21 db.corp; then false; fi')
    const questions = Object.keys(ZONES)
      .map((zone) =>
        run(`dig +noall +answer -k xfr.key @${PRIMARY} ${zone} AXFR |
        awk '$4 != "SOA" { printf "%s %s ", $1, $4 }'`),
      )
      .join(' ')
    const askAll = (): readonly string[] =>
      [PRIMARY, SECONDARY].map((server) => ask(server, `${questions} fs.ad.corp.example`))
    const before = askAll()
    assert.match(before[0] ?? '', /fs\.ad\.corp.*10\.5\.0\.9[^]*pc23.*DHCID/)

    await startCairn('staged', 5300)
    run(`cairn auth enable\n${recipe('import')}`)
    for (const name of ['staged', 'primary']) stop(name)
    await startCairn('switched', 53)
    await eventually(() =>
      assert.match(run('cairn zone show corp.example'), /10\.0\.0\.11 is current/),
    )
    assert.match(run(recipe('check')), /^"moved"$/m)
    await lease(24)
    run(`printf 'server ${PRIMARY}\nupdate add new.corp.example 60 A 10.0.0.9\nsend\n' |
      nsupdate -k admin.key`)
    await eventually(() => assert.match(ask(SECONDARY, 'new.corp.example'), /10\.0\.0\.9/))
    assert.deepEqual(askAll(), before)

    run(`printf 'server ${PRIMARY}\nupdate delete pc21.corp.example A\nupdate delete pc22.corp.example A
update add pc22.corp.example 60 A 10.0.7.99\nsend\n' | nsupdate -k admin.key`)
    const repeated = /^cairn record import db\.corp .*$/m.exec(recipe('import'))?.[0] ?? ''
    const report = run(`${repeated} 2>&1 || echo "exit code $?"`)
    assert.match(report, /pc21\S+ A was deleted[^]*pc22\S+ A was edited[^]*exit code 1$/m)
    assert.match(ask(PRIMARY, 'pc21.corp.example pc22.corp.example'), /^pc22\S+ IN A 10\.0\.7\.99$/)

    for (const [zone, file] of Object.entries(ZONES)) run(`cairn record export ${zone} >${file}`)
    stop('switched')
    await startNamed(site, 'primary')
    await lease(25)
    assert.match(ask(PRIMARY, 'pc24.corp.example'), /10\.0\.7\.24/)
    return run('named -v')
  },
}

async function startSite(site: UpdateSite): Promise<void> {
  site.write(
    'bind/db.corp',
    `${APEX}ns1 A ${PRIMARY}\n@ MX 10 ns1\nwww CNAME ns1\nad NS dc.ad\ndc.ad A ${CHILD}\n`,
  )
  site.write('bind/db.10.0.7', APEX)
  site.write(
    'bind/db.ad',
    `${APEX.replace('NS ns1.corp.example.', 'NS dc')}dc A ${CHILD}\nfs A 10.5.0.9\n`,
  )
  for (const [name, hash] of Object.entries(KEYS))
    site.run(`tsig-keygen -a hmac-${hash} ${name} >bind/${name}.key`)
  site.run(`mkdir -p /run/kea /run/lock/kea
    for address in ${PRIMARY} ${SECONDARY} ${CHILD}; do ip address add $address/32 dev lo; done
    ip route replace local ${SECONDARY} dev lo src ${PRIMARY} table local`)
  const zones = (body: (file: string) => string): string =>
    Object.entries(ZONES)
      .map(([zone, file]) => `zone "${zone}" { ${body(file)} };`)
      .join('\n')
  const servers = [
    ['child', CHILD, 'controls {}; zone "ad.corp.example" { type primary; file "db.ad"; };'],
    [
      'primary',
      PRIMARY,
      `controls { inet 127.0.0.1 allow { any; } keys { rndc; }; };
      ${zones(
        (file) => `type primary; file "${file}"; also-notify { ${SECONDARY} key xfr; };
        allow-update { key dhcp; key admin; }; allow-transfer { key xfr; };`,
      )}`,
    ],
    [
      'secondary',
      SECONDARY,
      `controls {}; ${zones(() => `type secondary; primaries { ${PRIMARY} key xfr; };`)}`,
    ],
  ] as const
  for (const [name, address, rest] of servers) {
    site.write(
      `bind/${name}.conf`,
      `options {
      pid-file "${name}.pid"; session-keyfile none; dnssec-validation no; notify-delay 0;
      listen-on { ${address}; }; listen-on-v6 { none; }; transfer-source ${address}; };
      ${Object.keys(KEYS)
        .map((key) => `include "${key}.key";`)
        .join(' ')} ${rest}`,
    )
    await startNamed(site, name)
  }
  const [, secret] = /secret "(.*)"/.exec(site.read('bind/dhcp.key')) ?? []
  const [forward, reverse] = Object.keys(ZONES).map((zone) => ({
    'ddns-domains': [
      { name: `${zone}.`, 'key-name': 'dhcp', 'dns-servers': [{ 'ip-address': PRIMARY }] },
    ],
  }))
  const DhcpDdns = {
    port: KEA_PORT,
    'dns-server-timeout': 3_000,
    'tsig-keys': [{ name: 'dhcp', algorithm: 'HMAC-SHA512', secret }],
    'forward-ddns': forward,
    'reverse-ddns': reverse,
  }
  site.write('bind/kea.conf', JSON.stringify({ DhcpDdns }))
  await site.startDaemon('kea', 'exec kea-dhcp-ddns -c bind/kea.conf', /DHCP_DDNS_STARTED/)
}

function startNamed(site: UpdateSite, name: string): Promise<void> {
  return site.startDaemon(name, `cd bind; exec named -g -n1 -c $PWD/${name}.conf`, / running\n/)
}

/** Encodes the request that Kea's DHCP server sends to its update daemon for a new lease. */
function encodeLease(host: number): Buffer {
  const json = JSON.stringify({
    'change-type': 0,
    'forward-change': true,
    'reverse-change': true,
    fqdn: `pc${host}.corp.example.`,
    'ip-address': `10.0.7.${host}`,
    dhcid: `000101${String(host).padStart(64, '0')}`,
    'lease-expires-on': '20360101000000',
    'lease-length': 600,
    'use-conflict-resolution': true,
  })
  return Buffer.concat([Buffer.of(json.length >> 8, json.length & 255), Buffer.from(json)])
}
