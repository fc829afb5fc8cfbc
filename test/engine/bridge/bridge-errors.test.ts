import { expect, test, vi } from 'vitest'
import { mapNacosError } from '../../../src/adapters/bridge/error-mapping.ts'
import { NacosError } from '../../../src/client/errors.ts'
import { LoginError } from '../../../src/client/login.ts'
import type { ConfigMirrorSource, RemoteRegistry } from '../../../src/engine/ports.ts'
import { bridged, bridgeStats, MINUTE, pass, SECOND } from '../bridged.ts'

test.for([
  ['a failed login counts', new LoginError('DENIED', 'user cairn cannot log in'), false],
  ['a missing permission does not count', new NacosError('DENIED', 'no permission'), true],
] as const)('%s as a lost connection', async ([, error, isOpen]) => {
  const built = await bridged()
  const denial = vi.spyOn(built.other, 'namespaces').mockRejectedValue(mapNacosError(error))
  await pass(built, 10 * SECOND)
  expect(bridgeStats(built)).toMatchObject({ namesError: error.message, connections: [{ isOpen }] })
  denial.mockRestore()
  await pass(built, 10 * SECOND)
  expect(bridgeStats(built)?.connections).toMatchObject([{ isOpen: true }])
})

test('selected services and configs with invalid names are reported', async () => {
  const built = await bridged({ configs: 'follow', take: ['shop*'] })
  const remote: RemoteRegistry = built.other
  const source: ConfigMirrorSource = built.other.configs
  remote.services = async (namespace, onInvalid) => {
    for (const name of ['shop订单', '库存']) onInvalid?.({ namespace, group: 'G', name })
    return []
  }
  source.count = async () => 1
  source.names = async (onInvalid) => {
    onInvalid?.('G', '配置')
    return []
  }
  await pass(built, MINUTE)
  const status = bridgeStats(built)
  expect([...(status?.serviceErrors() ?? [])]).toMatchObject([{ ref: { name: 'shop订单' } }])
  expect([...(status?.configErrors() ?? [])].join()).toMatch(/配置 in G: .* rename it/)
})
