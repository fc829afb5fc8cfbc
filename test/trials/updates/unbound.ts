import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { readRecipe } from '../cluster/page-blocks.ts'
import type { UpdateClient, UpdateSite } from './site.ts'

const [CAIRN, PROVIDER, INTERNAL] = ['127.0.0.3', '192.0.2.53', '10.0.0.100']
const TTL = 6
const APEX = `$TTL ${TTL}\n@ SOA ns h 1 1h 15m 1w ${TTL}\n@ NS ns\nns A 192.0.2.1\n`
const PRELUDE = 'cd unbound; export CAIRN_CONFIG=$PWD/cairn.toml\n'

const recipe = (name: string): string => readRecipe('docs/dns/forwarding.md', name)

const lookUp = async (name: string): Promise<void> =>
  assert.deepEqual(await resolve(name), ['192.0.2.80'])

/** Follows the recipe for Unbound in docs/dns/forwarding.md, with a signed root behind TLS. */
export const UNBOUND: UpdateClient = {
  name: 'Unbound',
  async run(site) {
    const run = (script: string): string => site.run(PRELUDE + script)
    const startUnbound = (): Promise<void> =>
      site.startDaemon('unbound', `${PRELUDE}exec unbound -d -c unbound.conf`, /start of service/)
    await startUpstreams(site)
    const own = recipe('unbound')
      .replace(/\/etc\/ssl\S+/, 'tls.crt')
      .replace('/etc/unbound/', '')
    site.write(
      'unbound/unbound.conf',
      `server:\nusername: ""\nchroot: ""\ndirectory: ""\npidfile: unbound.pid
      use-syslog: no\ntrust-anchor-file: "dsset-."\n${own}`,
    )
    site.write('unbound/blocked.rpz', 'ads.shop.example 60 CNAME .\n')
    site.write(
      'unbound/cairn.toml',
      `${recipe('unbound-settings')}port = 53\nworkers = 1
      [server]\nlisten = "${CAIRN}"\n[http]\nport = 8852\n`,
    )
    await startUnbound()
    await site.startDaemon('forwarder', `${PRELUDE}exec cairn`, /readyz/)

    assert.match(run(`dig @${CAIRN} www.shop.example`), /flags:[^;]* ad/)
    assert.match(run('cairn why altered.shop.example --type A || true'), /SERVFAIL \(DNSSEC bogus/)
    for (const name of ['altered', 'ads', 'rebound']) await assert.rejects(resolve(name))
    assert.equal(run(`dig +short @${CAIRN} nas.corp.lan -x 10.0.0.20`), '10.0.0.20\nnas.corp.lan.')

    run('kill $(cat unbound.pid); while [ -e unbound.pid ]; do sleep 0.02; done')
    const lookups = Array.from({ length: 20 }, (_, i) =>
      sleep(50 * i).then(() => lookUp(`new${i}`)),
    )
    await Promise.all([sleep(500).then(startUnbound), ...lookups])

    await lookUp('busy')
    run('kill -STOP $(cat provider.pid)')
    for (const end = Date.now() + 2_000 * TTL; Date.now() < end; await sleep(100))
      await lookUp('busy')
    return `Unbound ${run('unbound -V | head -n 1')}`
  },
}

/** Uses a new resolver each time, because a resolver shortens its timeout after fast answers. */
function resolve(label: string): Promise<string[]> {
  const resolver = new Resolver({ tries: 1, timeout: 5_000 })
  resolver.setServers([CAIRN])
  return resolver.resolve4(`${label}.shop.example`)
}

async function startUpstreams(site: UpdateSite): Promise<void> {
  site.write(
    'unbound/plain',
    `${APEX}*.shop.example. A 192.0.2.80\naltered.shop.example. A 192.0.2.2\nrebound.shop.example. A 10.0.0.1\n`,
  )
  site.write(
    'unbound/named.conf',
    `tls own { key-file "tls.key"; cert-file "tls.crt"; }; controls {};
    options { pid-file "provider.pid"; session-keyfile none; recursion no; notify no;
      dnssec-validation no; listen-on port 853 tls own { ${PROVIDER}; }; listen-on-v6 { none; }; };
    zone "." { type primary; file "root.zone"; };`,
  )
  site.run(`${PRELUDE}for at in ${PROVIDER} ${INTERNAL}; do ip address add $at/32 dev lo; done
    dnssec-keygen -q -a 13 -f KSK .; dnssec-signzone -q -S -z -O full -o . -f root.zone plain
    sed -i 's/192.0.2.2$/192.0.2.66/' root.zone
    openssl req -x509 -newkey ed25519 -nodes -keyout tls.key -out tls.crt \\
      -subj /CN=dns.provider.example`)
  await site.startDaemon('provider', `${PRELUDE}exec named -g -n1 -c $PWD/named.conf`, / running\n/)
  const dnsmasq = `dnsmasq -dRhz -C /dev/null -a ${INTERNAL} --host-record=nas.corp.lan,10.0.0.20`
  await site.startDaemon('internal', `exec ${dnsmasq}`, /started/)
}
