import { parseMemberName } from '../../src/core/cluster/ids.ts'
import type { Peers } from '../../src/engine/ports.ts'
import { RealPeers } from '../adapters/peers/real-peers.ts'
import { hasOpenssl } from '../support/certificate.ts'
import { SimRandom } from '../sim/random.ts'
import { SimClock } from '../sim/clock.ts'
import { SimNetwork } from '../sim/cluster/network.ts'
import { clockDriver } from './clock-driver.ts'
import { peersContract, type NetworkUnderTest } from './peers.contract.ts'

peersContract('the simulated network', () => {
  const clock = new SimClock()
  const network = new SimNetwork(clock, new SimRandom(1))
  const names = ['a', 'b', 'c'].map(parseMemberName)
  const others = (self: string) => () => names.filter((name) => name !== self)
  return Promise.resolve({
    members: three(names.map((self) => network.peersOf(self, others(self)))),
    live: clockDriver(clock),
    kill: () => Promise.resolve(),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  })
})

if (hasOpenssl) {
  peersContract('the network of TLS connections', async () => {
    const real = await RealPeers.start(['a', 'b', 'c'])
    return {
      members: three(real.members),
      live: (promise) => promise,
      kill: () => Promise.resolve(real.members[2]?.[Symbol.dispose]()),
      [Symbol.asyncDispose]: () => real[Symbol.asyncDispose](),
    }
  })
}

function three([a, b, c]: readonly Peers[]): NetworkUnderTest['members'] {
  if (a === undefined || b === undefined || c === undefined) throw new Error('three members')
  return [a, b, c]
}
