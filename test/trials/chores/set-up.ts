// Builds the site from the blocks of the manual.
import { execFileSync } from 'node:child_process'
import { appendFileSync, copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { COREDNS } from '../../support/recipe.ts'
import { runBlock } from '../cluster/page-blocks.ts'
import { HOSTS, logStep, NAMES } from '../cluster/set-up.ts'
import {
  configureUnits,
  renameInstance,
  startCaller,
  startTomcat,
  startWeb,
} from './applications.ts'
import { setConfig } from './config-chores.ts'
import { addKey, setPassword } from './credential-chores.ts'
import { saveZone, startUpstream, UPSTREAMS } from './dns-chores.ts'
import { CALLERS } from './judge.ts'
import { startMonitoring } from './monitoring.ts'
import { APP, CLIENTS, PROVIDERS, type ChoreSite } from './site.ts'

const MEMBERS = Object.values(HOSTS)

async function bootHosts(site: ChoreSite): Promise<void> {
  const { tomcat, ...webHosts } = PROVIDERS
  for (const [name, address] of Object.entries({ app: APP, ...webHosts })) {
    await site.machines.add(name, address)
  }
  for (const name of NAMES) await site.machines.add(name, HOSTS[name], 'systemd', site.memberImage)
  for (const address of [tomcat, ...UPSTREAMS]) {
    site.machines.operate(`ip addr add ${address}/24 dev br0`)
  }
  await startUpstream(site, site.upstream)
}

function formCluster(site: ChoreSite): void {
  const { manual } = site
  for (const name of NAMES) site.do(name, 'cairn health --wait 120')
  saveZone(site, 1, '192.0.2.1')
  const transfers = manual.readBlock('dns/zone-files', 'secondaries', {
    '192.0.2.1': `${APP}:5353`,
  })
  site.write('a', 'etc/cairn/conf.d/transfers.toml', transfers)
  // The default grace would add 35 s to each drain, and so hide a caller that follows too late.
  site.write('a', 'etc/cairn/conf.d/grace.toml', '[dns]\ngrace = "0s"\n')
  site.do('a', `echo nameserver ${site.upstream} >/etc/resolv.conf`)
  site.enter('a', manual.readBlock('install/packages', '10-network.toml'))
  runBlock(site, manual.readBlock('operations/cluster', 'cairn cluster init'))
  runBlock(site, manual.readBlock('operations/cluster-clients', 'cairn cluster float'))
}

async function startApplications(site: ChoreSite): Promise<void> {
  for (const client of CLIENTS) {
    site.enter('a', `cairn user add ${client} --role client@public --generate`)
    if (client === 'spring') setPassword(site)
    else addKey(site, client)
  }
  site.greeting = 'hello'
  setConfig(site, site.greeting)
  site.write('app', 'etc/cairn/config-app.env', 'DATA_ID=app.yaml\nFILE=/etc/app.yaml\n')
  configureUnits(site)
  renameInstance(site, site.web)
  startWeb(site, site.web)
  await Promise.all([startTomcat(site), startCaller(site, 'spring'), startCaller(site, 'nacos1')])
}

function startProxies(site: ChoreSite): void {
  const edits = { 'listen 8080': 'listen 8090' }
  const nginx = site.manual.readBlock('dns/load-balancers', 'set $orders', edits)
  site.write('app', 'etc/nginx/conf.d/orders.conf', nginx)
  site.do('app', 'systemctl start nginx')
  const members = site.manual.readBlock('operations/cluster-clients', 'nameserver a ')
  const haproxy = site.manual.readBlock('dns/load-balancers', 'server-template', {
    '    nameserver cairn tcp@10.0.0.53:53\n': members,
  })
  const frontend = 'frontend orders\n    bind :8080\n    default_backend orders\n'
  appendFileSync(site.pathOn('app', 'etc/haproxy/haproxy.cfg'), haproxy + frontend)
  site.do('app', 'systemctl restart haproxy')
}

function startNameServers(site: ChoreSite): void {
  const program = execFileSync('which', [COREDNS], { encoding: 'utf8' }).trim()
  copyFileSync(program, site.pathOn('app', 'usr/bin/coredns'))
  const edits = { '10.0.0.53:53': MEMBERS.join(' ') }
  site.write('app', 'etc/Corefile', site.manual.readBlock('dns/resolvers', 'nacos:53', edits))
  site.do(
    'app',
    'systemd-run coredns -conf /etc/Corefile; echo nameserver 127.0.0.1 >/etc/resolv.conf',
  )
  const knot = site.manual.readBlock('dns/zone-files', 'master: cairn', {
    '@53': '',
    '192.0.2.53': `[${MEMBERS.join(', ')}]`,
  })
  const own = `server:\n  listen: ${APP}@5353\nlog:\n- target: syslog\n  any: info\n`
  site.write('app', 'etc/knot/knot.conf', own + knot)
  site.do('app', 'systemctl start knot')
}

async function startTraffic(site: ChoreSite): Promise<void> {
  const callers = Object.values(CALLERS).flat()
  using _ = site.judge.excuse(callers)
  copyFileSync(join(import.meta.dirname, 'traffic.ts'), site.pathOn('app', 'traffic.mts'))
  const enter = ['-t', site.machines.leaderOf('app'), '-a', '-r', '-w']
  // Each call of getaddrinfo needs a thread until it returns.
  const env = ['env', '-i', 'UV_THREADPOOL_SIZE=64', 'LD_LIBRARY_PATH=/usr/lib/cairn/lib']
  site.start('samples', [...enter, ...env, '/usr/lib/cairn/node', '/traffic.mts'])
  await site.judge.expectRecovery(callers)
}

export async function setUp(site: ChoreSite): Promise<void> {
  await bootHosts(site)
  formCluster(site)
  logStep('the cluster runs')
  await startApplications(site)
  startProxies(site)
  startNameServers(site)
  await startTraffic(site)
  await startMonitoring(site)
}
