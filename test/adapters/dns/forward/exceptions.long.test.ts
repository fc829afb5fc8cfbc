/** A bug anywhere in the forwarder costs only the queries that meet it. */
import { expect, test, vi } from 'vitest'
import { Forwarder } from '../../../../src/adapters/dns/forward/forwarder.ts'
import { UpstreamMonitor } from '../../../../src/adapters/dns/forward/upstream-monitor.ts'
import { ForwardAdmission } from '../../../../src/core/dns/forward/admission.ts'
import { ForwardCache } from '../../../../src/core/dns/forward/cache.ts'
import { FailureCache } from '../../../../src/core/dns/forward/failure-cache.ts'
import { ForwardedNames } from '../../../../src/core/dns/forward/forwarded-names.ts'
import { LoopProbe } from '../../../../src/core/dns/forward/loop-probe.ts'
import { ReplyIndex } from '../../../../src/core/dns/forward/reply-index.ts'
import { Resolution } from '../../../../src/core/dns/forward/resolution.ts'
import { ref } from '../../../core/registry/build.ts'
import { at } from '../../../core/dns/answer/fixture.ts'
import { FIRST, problemsOf, settle, SimulatedSite } from './simulated-site.ts'

test.each<[string, { prototype: object }, string]>([
  ['reading the cache', ForwardCache, 'find'],
  ['making room for a first attempt', Forwarder, 'makeRoom'],
  ['reading a response', ReplyIndex, 'parse'],
  ['adopting a first attempt', ForwardAdmission, 'add'],
  ['admitting a lookup', ForwardAdmission, 'findBlocker'],
  ['displacing a lookup', ForwardAdmission, 'chooseOverdue'],
  ['starting a lookup', Resolution, 'start'],
  ['opening a socket', SimulatedSite, 'send'],
  ['receiving a packet', Resolution, 'receive'],
  ['handling a socket error', Resolution, 'fail'],
  ['handling a timeout', Resolution, 'wake'],
  ['storing an answer', ForwardCache, 'put'],
  ['storing a failure', FailureCache, 'record'],
  ['serving a stale answer', ForwardCache, 'holdStale'],
  ['writing a response', ForwardedNames, 'write'],
  ['triggering a probe', UpstreamMonitor, 'recordMiss'],
  ['starting a probe', LoopProbe, 'questionFor'],
  ['judging a probe', LoopProbe, 'isProof'],
])('an exception while %s is logged, and costs no service name', async (_, owner, method) => {
  const site = await SimulatedSite.start({ forwardPerClientMax: 4, cacheTtlMax: 1 })
  site.dns.put(ref('orders'), [at('192.0.2.80')])
  site.vpn.hasRoute = false
  site.first.respond = (name) => (name === 'h1.example.com.' ? 'silence' : undefined)
  {
    using broken = vi.spyOn(owner.prototype as Record<string, () => void>, method)
    broken.mockImplementation(() => {
      throw new Error('injected')
    })
    const names = ['h#.example.com', 'h1.example.com', 'h#.corp', 'h#.dead.net']
    const streams = names.map((name) => site.stream(4, 5, name))
    const [own] = await settle(Promise.all([site.stream(10, 5, 'orders.nacos'), ...streams]))
    expect(own).toEqual(Array.from({ length: 50 }, () => ({ result: '192.0.2.80', ms: 0 })))
  }
  const bugs = site.events.splice(0).filter(({ kind }) => kind === 'bug')
  expect(bugs).toMatchObject([{ message: expect.stringContaining('injected') }])
  site.vpn.hasRoute = true
  await vi.advanceTimersByTimeAsync(10_000)
  expect(problemsOf(site)).toEqual([])
  expect(await site.resolve()).toBe(FIRST)
})
