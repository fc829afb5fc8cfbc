import { beforeEach, describe, expect, test } from 'vitest'
import { ANONYMOUS, NO_STAMP, parseAccountName, parseRoleName } from '../../src/core/auth/ids.ts'
import {
  ACCOUNT_PREFIX,
  ADMINISTRATORS_KEY,
  accountEntry,
  administratorsEntry,
  roleEntry,
  ROLE_PREFIX,
} from '../../src/core/auth/storage-format.ts'
import { parseRight } from '../../src/core/auth/permissions.ts'
import type { Account, Role } from '../../src/core/auth/state.ts'
import { publishRelease, type ConfigMutation } from '../../src/core/config/mutations.ts'
import { versionId } from '../../src/core/config/ids.ts'
import { CONFIG_PREFIX, configPath } from '../../src/core/config/keys.ts'
import { configWrites } from '../../src/core/config/storage-format.ts'
import { BETA, FORMAL, type ReleaseChannel, type Config } from '../../src/core/config/state.ts'
import { newWriteId } from '../../src/core/store/ids.ts'
import type { Checker } from '../../src/core/registry/checkers/checker.ts'
import type { ServiceClusterSettings } from '../../src/core/registry/clusters.ts'
import { parseClusterName, parseNamespaceId, parseWeight } from '../../src/core/registry/ids.ts'
import { encodeNamespace, NO_RULES } from '../../src/core/registry/namespaces.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  instanceRecordKey,
  serviceRecordKey,
} from '../../src/core/registry/storage-format.ts'
import { DEFAULT_SETTINGS } from '../../src/core/registry/state.ts'
import { internalGrant } from '../../src/engine/auth/authorizer.ts'
import { millis } from '../../src/kernel/brand.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { instance, ref } from '../core/registry/build.ts'
import { build, type EngineFixture } from './build.ts'
import { AUTHOR, publicationOf, refOf, toWrite as toWriteConfig } from './configs.ts'
import { toWrite } from './grants.ts'
import { drain } from './rules/operator.ts'

const ADMIN = internalGrant({ action: 'admin' })
const DB = ref('db')
const APP = refOf('app')
const EAST = parseClusterName('east')
const TEAM = parseNamespaceId('team')
const ONE = instance(1, { kind: 'persistent' })
const CHECKER: Checker = { type: 'HTTP', path: '/', headers: [['a', 'b']], expected: 200 }
const CLUSTER: ServiceClusterSettings = {
  checker: CHECKER,
  checkPort: undefined,
  metadata: new Map(),
}

const MACHINE_KEY = { id: 'k', hash: 'ff', endsAt: undefined, note: '' }
const ANN: Account = {
  name: parseAccountName('ann'),
  password: undefined,
  stamp: NO_STAMP,
  roles: [],
  keys: [MACHINE_KEY],
}
const TEAM_ROLE: Role = { name: parseRoleName('team'), rights: [parseRight('dev:*:config/*', 'r')] }

const KEYS = {
  service: serviceRecordKey(DB),
  instance: instanceRecordKey(DB, ONE.key),
  namespace: `namespace/${TEAM}`,
  config: CONFIG_PREFIX + configPath(APP),
  account: ACCOUNT_PREFIX + ANN.name,
  role: ROLE_PREFIX + TEAM_ROLE.name,
  administrators: ADMINISTRATORS_KEY,
}

/** Returns a record as a later version might write it, with an extra field at each level. */
function withFutureFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withFutureFields)
  if (typeof value !== 'object' || value === null) return value
  const members = Object.entries(value).map(([name, member]) => [name, withFutureFields(member)])
  return { ...Object.fromEntries(members), later: { since: 2 } }
}

/** Returns the paths that have the extra field. The empty path is the record itself. */
function placesOf(value: unknown, path = ''): readonly string[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, member]) => {
    return name === 'later' ? [path] : placesOf(member, path === '' ? name : `${path}.${name}`)
  })
}

function configOf(): string {
  let config: Config | undefined
  let step: ConfigMutation | undefined
  const channels: readonly ReleaseChannel[] = [FORMAL, BETA, { kind: 'tag', tag: 'x' }]
  for (const [i, channel] of channels.entries()) {
    const author = { user: AUTHOR, address: '10.0.0.1' }
    const moment = { id: versionId(i + 1), number: i + 1, at: millis(1), author }
    const done = publishRelease(
      config,
      APP,
      publicationOf('1', { channel }),
      { md5: '', bytes: 1 },
      moment,
    )
    if (done === 'stale') throw new Error('nothing was expected')
    step = done
    config = done.config
  }
  const head = step && configWrites(step).find(({ key }) => key === KEYS.config)
  return head?.value ?? ''
}

describe('fields from a later version are preserved when updating', () => {
  let built: EngineFixture
  beforeEach(async () => {
    built = await build()
    const settings = { ...DEFAULT_SETTINGS, clusters: new Map([[EAST, CLUSTER]]) }
    const info = { id: TEAM, name: 'Team', description: '', rules: NO_RULES }
    const records = {
      [KEYS.service]: encodeServiceSettings(settings),
      [KEYS.instance]: encodeInstanceRecord(ONE),
      [KEYS.namespace]: encodeNamespace(info),
      [KEYS.config]: configOf(),
      [KEYS.account]: accountEntry(ANN).value ?? '',
      [KEYS.role]: roleEntry(TEAM_ROLE).value ?? '',
      [KEYS.administrators]: administratorsEntry({ names: new Set([ANN.name]) }).value ?? '',
    }
    const changes = Object.entries(records).map(([key, value]) => {
      return { key, value: JSON.stringify(withFutureFields(JSON.parse(value))) }
    })
    await built.store.commit({ id: newWriteId(new SeededRng(1)), expect: [], changes })
  })

  const textOf = (what: keyof typeof KEYS): string =>
    built.store.entries.get(KEYS[what])?.value ?? ''
  const places = (what: keyof typeof KEYS): readonly string[] => {
    return placesOf(JSON.parse(textOf(what))).toSorted()
  }

  test('an instance', async () => {
    const { naming } = built.member
    const { drain: _, since: _since, key, ...spec } = ONE
    await naming.register(toWrite(DB), { ...spec, weight: parseWeight(7) })
    expect(JSON.parse(textOf('instance'))).toMatchObject({ weight: 7 })
    expect(places('instance')).toEqual([''])
    await naming.patch(toWrite(DB), key, { enabled: false })
    expect(JSON.parse(textOf('instance'))).toMatchObject({ weight: 7, enabled: false })
    expect(places('instance')).toEqual([''])
    await drain(built.member, DB, key)
    expect(places('instance')).toEqual([''])
  })

  test('a service', async () => {
    const { naming } = built.member
    const { clusters: _, ...update } = { ...DEFAULT_SETTINGS, protectThreshold: 0.5 }
    await naming.services.updateService(toWrite(DB), update)
    expect(JSON.parse(textOf('service'))).toMatchObject({ protectThreshold: 0.5 })
    expect(places('service')).toEqual(['', 'clusters.0', 'clusters.0.checker'])
    const checker = { ...CHECKER, path: '/health' }
    await naming.services.updateCluster(toWrite(DB), EAST, { ...CLUSTER, checker })
    expect(JSON.parse(textOf('service'))).toMatchObject({ clusters: [{ checker }] })
    expect(places('service')).toEqual(['', 'clusters.0', 'clusters.0.checker'])
    await naming.services.updateCluster(toWrite(DB), EAST, {
      ...CLUSTER,
      checker: { type: 'NONE' },
    })
    expect(places('service')).toEqual(['', 'clusters.0'])
  })

  test('a namespace', async () => {
    const { namespaces } = built.member
    await namespaces.update(ADMIN, { id: TEAM, name: 'New', description: 'x' })
    await namespaces.setRules(ADMIN, TEAM, { isStrict: true })
    expect(JSON.parse(textOf('namespace'))).toEqual({
      name: 'New',
      description: 'x',
      isStrict: true,
      later: { since: 2 },
    })
  })

  test('accounts, roles and administrators', async () => {
    const { accountAdmin } = built.member
    await accountAdmin.addKey(ADMIN, ANN.name, { endsAt: undefined, note: '' })
    expect(places('account')).toEqual(['', 'keys.0'])
    await accountAdmin.addPermission(ADMIN, TEAM_ROLE.name, parseRight('dev:*:naming/*', 'r'))
    await accountAdmin.removePermission(ADMIN, TEAM_ROLE.name, parseRight('dev:*:config/*', 'r'))
    expect(places('role')).toEqual([''])
    await accountAdmin.setAdmin(ADMIN, ANONYMOUS, true)
    expect(JSON.parse(textOf('administrators'))).toMatchObject({ names: [ANN.name, ANONYMOUS] })
    expect(places('administrators')).toEqual([''])
  })

  test('a config, except for the replaced release', async () => {
    const { configs } = built.member
    expect(places('config')).toEqual(['', 'beta', 'createdBy', 'formal', 'tagged.0.1'])
    await configs.publish(toWriteConfig(APP), publicationOf('2'), AUTHOR)
    expect(places('config')).toEqual(['', 'beta', 'createdBy', 'tagged.0.1'])
    await configs.remove(toWriteConfig(APP), BETA, AUTHOR)
    expect(places('config')).toEqual(['', 'createdBy', 'tagged.0.1'])
  })
})
