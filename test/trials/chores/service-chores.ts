import { setTimeout as sleep } from 'node:timers/promises'
import {
  banAfterCaches,
  drain,
  DRAINS,
  drainWith,
  renameInstance,
  restartClient,
  retireWeb,
  startWeb,
  undrain,
} from './applications.ts'
import type { Chore } from './chore.ts'
import { CALLERS } from './judge.ts'
import { PROVIDERS, type ChoreSite } from './site.ts'

const CANARY = 'dns/routing'
/** nginx's recipe with a variable ignores splits, as the manual says. */
const DNS_CALLERS = ['haproxy', 'plain'] as const
const SPLIT_CALLERS = [...DNS_CALLERS, 'spring', 'nacos1'] as const
/** The time that the manual allows for the last cached answers. */
const DNS_CACHE_MS = 3_000
const WATCH_MS = 8_000

async function deployWeb(site: ChoreSite): Promise<void> {
  await drain(site, site.web)
  // The operator's drain must outlast the unit's own drain and registration.
  const ban = site.judge.ban(renameInstance(site, site.web), CALLERS.orders)
  site.enter(site.web, 'systemctl restart nginx')
  await sleep(WATCH_MS)
  ban[Symbol.dispose]()
  await undrain(site, site.web)
}

function applyPolicy(site: ChoreSite, policy: string): void {
  site.write('b', 'root/web.toml', `[service.orders]\n${policy}\n`)
  site.enter('b', site.manual.quote(CANARY, 'cairn apply web.toml --owner web', '--prune'))
}

/** Starts a new version on the spare host, raises its share from 0%, and returns the version. */
async function startCanary(site: ChoreSite): Promise<string> {
  const version = `v${site.drawNumber()}`
  const instance = renameInstance(site, site.spare)
  applyPolicy(site, `split = { "version=${version}" = 0 }`)
  const ban = site.judge.ban(instance, SPLIT_CALLERS)
  startWeb(site, site.spare, version)
  await site.waitFor('b', `cairn service show orders | grep '${PROVIDERS[site.spare]}.* healthy'`)
  await sleep(WATCH_MS)
  ban[Symbol.dispose]()
  applyPolicy(site, `split = { "version=${version}" = 25 }`)
  await site.judge.expect('orders', instance)
  return version
}

function finishCanary(site: ChoreSite): void {
  site.enter('c', site.manual.quote(CANARY, 'cairn canary finish', 'orders'))
  applyPolicy(site, '')
}

async function promote(site: ChoreSite, version: string): Promise<void> {
  site.enter('c', site.manual.quote(CANARY, 'cairn canary promote', 'orders'))
  for (const stable of [site.web, 'tomcat'] as const) {
    banAfterCaches(site, site.instances[stable], DNS_CALLERS, DNS_CACHE_MS)
  }
  await sleep(WATCH_MS)
  await retireWeb(site, site.web)
  site.web = site.spare
  site.version = version
  await restartClient(site, 'tomcat')
  finishCanary(site)
}

async function rollBack(site: ChoreSite): Promise<void> {
  site.enter('c', site.manual.quote(CANARY, 'cairn canary rollback', 'orders'))
  banAfterCaches(site, site.instances[site.spare], DNS_CALLERS, DNS_CACHE_MS)
  await sleep(WATCH_MS)
}

async function removeCanary(site: ChoreSite): Promise<void> {
  await retireWeb(site, site.spare)
  finishCanary(site)
}

async function reboot(site: ChoreSite): Promise<void> {
  const { web, manual } = site
  const command = manual.quote(DRAINS, 'cairn host drain', `${PROVIDERS[web]} --wait`)
  const bans = await drainWith(site, web, command)
  site.do(web, 'systemctl stop nginx')
  site.saveJournal(web)
  await site.machines.powerOff(web)
  await site.machines.powerOn(web, PROVIDERS[web])
  await site.waitFor(web, 'systemctl start nginx cairn-register@nginx')
  await sleep(WATCH_MS)
  bans[Symbol.dispose]()
  site.enter('c', manual.quote(DRAINS, 'cairn host undrain', PROVIDERS[web]))
  await site.judge.expect('orders', site.instances[web])
}

export const SERVICE_CHORES: readonly Chore[] = [
  {
    name: 'deploy',
    canUndo: true,
    async run(site) {
      await deployWeb(site)
      await restartClient(site, 'tomcat')
      return () => deployWeb(site)
    },
    slip: {
      name: 'a typo in the port',
      affects: [],
      cause: /does not exist|no instance|not found/i,
      make: async (site) => ({
        output: site.expectFailure('b', `cairn instance drain orders ${PROVIDERS[site.web]}:808`),
        correct: () => deployWeb(site),
      }),
    },
  },
  {
    name: 'canary-promote',
    run: async (site) => promote(site, await startCanary(site)),
    slip: {
      name: 'finishing while both versions run',
      affects: [],
      cause: /promote/i,
      async make(site) {
        const version = await startCanary(site)
        const output = site.attempt('c', 'cairn canary finish orders')
        return { output, correct: () => promote(site, version) }
      },
    },
  },
  {
    name: 'canary-rollback',
    async run(site) {
      await startCanary(site)
      await rollBack(site)
      await removeCanary(site)
    },
    slip: {
      name: 'draining the stable version instead of the canary',
      affects: SPLIT_CALLERS,
      cause: /orders\.nacos would have no healthy instance/,
      async make(site) {
        await startCanary(site)
        await rollBack(site)
        const stable = [site.web, 'tomcat'] as const
        const drains = stable.map((name) => `cairn instance drain orders ${PROVIDERS[name]}:8080`)
        return {
          // The guard refuses the second drain, which would send all traffic to the canary.
          output: site.expectFailure('b', drains.join('\n')),
          async correct() {
            for (const name of stable) await undrain(site, name)
            await removeCanary(site)
          },
        }
      },
    },
  },
  {
    name: 'reboot',
    run: reboot,
    slip: {
      name: 'a typo in the address',
      affects: [],
      cause: /does not exist|no instance/i,
      make: async (site) => ({
        output: site.expectFailure('b', 'cairn host drain 10.0.0.210 --wait'),
        correct: () => reboot(site),
      }),
    },
  },
]
