import { expect, test } from 'vitest'
import { runBridge } from '../../../src/app/cli/bridge/commands.ts'
import type { CommandContext } from '../../../src/app/cli/command-types.ts'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import type { RemoteRegistry } from '../../../src/engine/ports.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'
import { ref } from '../../core/registry/build.ts'
import { OPTIONS } from '../../engine/bridged.ts'
import { SharedConfigs } from '../../engine/shared-configs.ts'

function never(): Promise<never> {
  return new Promise(() => {})
}

/** A remote registry that lists its services but never responds to subscriptions. */
const UNRESPONSIVE: RemoteRegistry = {
  namespaces: async () => [PUBLIC_NAMESPACE],
  services: async () => [{ ref: ref('orders'), instances: 1, healthy: 1 }],
  countServices: async () => 1,
  subscribers: async () => [],
  mirrorConfigs: () => {
    throw new Error('nobody follows it')
  },
  configNames: never,
  openConfigs: () => new SharedConfigs(),
  connect: () => {
    return { subscribe: never, unsubscribe: never, announce: never, [Symbol.dispose]: () => {} }
  },
  [Symbol.dispose]: () => {},
}

test('the status shows a bridge that has received no response yet', async () => {
  await using fixture = new HttpFixture()
  const { origin, host } = new URL(await fixture.server.listen({ host: '127.0.0.1', port: 0 }))
  const key = `operator:${fixture.member.logins.operatorKey}`
  fixture.member.bridges.open(() => UNRESPONSIVE, OPTIONS)
  let printed = ''
  const io: CommandContext = {
    url: origin.replace(host, `${key}@${host}`),
    isServerKnown: true,
    zone: 'nacos.',
    write: (text) => void (printed += text),
    writeStderr: () => {},
    waitForSignal: async () => true,
    get local(): never {
      throw new Error('it needs no settings')
    },
  }
  expect(await runBridge({ verb: 'status', output: 'table' }, io)).toBe(1)
  expect(printed).toContain('\nold: public: no response yet\n')
})
