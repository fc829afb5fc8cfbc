import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { parseRight } from '../../../src/core/auth/permissions.ts'
import { connectionId, parseGroupName, parseNamespaceId } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  readInstanceRecord,
} from '../../../src/core/registry/storage-format.ts'
import { DEFAULT_SETTINGS, findService, type ServiceRef } from '../../../src/core/registry/state.ts'
import { internalGrant, type Grant } from '../../../src/engine/auth/authorizer.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import type { WriteService } from '../../../src/engine/auth/actions.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build } from '../build.ts'
import { toWrite } from '../grants.ts'

const ADMIN = internalGrant({ action: 'admin' })
const CAPITAL = ref('Orders')
const PLAIN = ref('orders')
const ONE = instance(1)

/** Builds a server that requires authentication, where Ann has only the given permissions. */
async function buildWithAuth(
  permissions: readonly string[],
  settings: Parameters<typeof build>[0] = {},
): Promise<Engine> {
  const { member } = await build(settings)
  const { accountAdmin } = member
  const role = parseRoleName('some')
  for (const right of permissions)
    await accountAdmin.addPermission(ADMIN, role, parseRight(right, 'rw'))
  const ann = { name: parseAccountName('ann'), password: 'ann secret', isAdmin: false }
  await accountAdmin.create(ADMIN, { ...ann, roles: [role] })
  const ops = { name: parseAccountName('ops'), password: 'ops secret', isAdmin: true }
  await accountAdmin.create(ADMIN, { ...ops, roles: [] })
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  return member
}

async function byAnn({ access }: Engine, service: ServiceRef): Promise<Grant<WriteService>> {
  const credentials = { ...NO_CREDENTIALS, username: 'ann', password: 'ann secret' }
  return access.authorize({ action: 'write', service }, '10.0.0.9', credentials)
}

const { clusters: _, ...SETTINGS } = DEFAULT_SETTINGS

test.each([
  ['registers', ({ naming }: Engine, grant: Grant<WriteService>) => naming.register(grant, ONE)],
  ['beats', ({ naming }: Engine, grant: Grant<WriteService>) => naming.fullBeat(grant, ONE)],
  [
    'registers over a connection',
    ({ connections }: Engine, grant: Grant<WriteService>) =>
      void connections.register(grant, connectionId('1_10.0.0.9_80'), [ONE]),
  ],
  [
    'creates the service',
    ({ naming }: Engine, grant: Grant<WriteService>) =>
      naming.services.createService(grant, SETTINGS),
  ],
])(
  'a client that %s cannot take over the DNS name of a protected service',
  async (_what, write) => {
    for (const right of ['public:*:naming/orders', 'public:*:*']) {
      const member = await buildWithAuth([right])
      await member.naming.register(toWrite(CAPITAL), ONE)
      await Promise.resolve(write(member, await byAnn(member, PLAIN)))
      const { yields } = findService(member.registry.snapshot, PLAIN) ?? {}
      expect(yields).toBe(right === 'public:*:*' ? undefined : true)
    }
  },
)

test("an instance's `yields` flag survives encoding and decoding", () => {
  const written = encodeInstanceRecord({ ...ONE, yields: true })
  expect(readInstanceRecord(ONE.key, written).yields).toBe(true)
  expect(readInstanceRecord(ONE.key, encodeInstanceRecord(ONE)).yields).toBeUndefined()
})

test('only an administrator can create a namespace whose name is a DNS alias', async () => {
  const member = await buildWithAuth(['ns:*:*', 'NS:*:*', 'tests:*:*'], {
    aliases: { namespaces: new Map([['tests', parseNamespaceId('6f2b0c1e')]]), groups: new Map() },
  })
  for (const id of ['ns', 'NS', 'tests']) {
    const namespace = parseNamespaceId(id)
    const grant = await byAnn(member, { ...PLAIN, namespace })
    const why = `in DNS, "${id}" is an alias of another namespace: an administrator must create the namespace first`
    expect(() => member.naming.register(grant, ONE)).toThrow(why)
    await member.namespaces.create(ADMIN, { id: namespace, name: id, description: '' })
    expect(member.naming.register(grant, ONE)).toBe('registered')
  }
})

test('registering in a group whose name is an alias needs permission for both', async () => {
  const group = parseGroupName('shop')
  const groups = new Map([['shop', parseGroupName('SHOP_GROUP')]])
  const aliases = { namespaces: new Map(), groups }
  const one = await buildWithAuth(['public:shop:*'], { aliases })
  const grant = await byAnn(one, { ...PLAIN, group })
  expect(() => one.naming.register(grant, ONE)).toThrow(
    'in DNS, "shop" is an alias of another group',
  )
  const both = await buildWithAuth(['public:*:*'], { aliases })
  expect(both.naming.register(await byAnn(both, { ...PLAIN, group }), ONE)).toBe('registered')
})

const WEB = ref('web')
const WITH_NAME = { ...SETTINGS, metadata: new Map([['dns.name.orders', '*']]) }

test.each([
  [['web'], undefined, false],
  [['web', 'orders'], undefined, true],
  [['web', 'orders'], CAPITAL, false],
  [['web', 'orders', 'Orders'], CAPITAL, true],
])(
  'with write permission for %j and the owner %j, an extra name is allowed: %s',
  async (names, owner, isAllowed) => {
    const member = await buildWithAuth(names.map((name) => `public:*:naming/${name}`))
    if (owner !== undefined) await member.naming.register(toWrite(owner), ONE)
    const create = async (): Promise<unknown> =>
      member.naming.services.createService(await byAnn(member, WEB), WITH_NAME)
    const outcome = await create().then(
      () => 'created',
      (error: unknown) => String(error),
    )
    expect(outcome).toMatch(isAllowed ? 'created' : 'requires write permission')
  },
)

test('a service that differs in case yields to an extra name that its creator may not write', async () => {
  const member = await buildWithAuth(['public:*:naming/Orders'])
  await member.naming.services.createService(toWrite(WEB), WITH_NAME)
  await member.naming.register(await byAnn(member, CAPITAL), ONE)
  expect(findService(member.registry.snapshot, CAPITAL)?.yields).toBe(true)
  await member.naming.services.deleteService(toWrite(WEB))
  await member.naming.register(await byAnn(member, CAPITAL), instance(2))
  expect(findService(member.registry.snapshot, CAPITAL)?.yields).toBeUndefined()
})
