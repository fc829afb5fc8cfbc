import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { FORMAL } from '../../../src/core/config/state.ts'
import { configKey } from '../../../src/core/nacos/grpc/fuzzy.ts'
import { connectionId, parseWeight } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { instance } from '../../core/registry/build.ts'
import type { EngineFixture } from '../../engine/build.ts'
import { AUTHOR, publicationOf, refOf, toWrite } from '../../engine/configs.ts'
import { toWrite as toWriteService } from '../../engine/grants.ts'
import { Violation } from '../invariants.ts'
import type { SimRandom } from '../random.ts'
import { CONFIG, PASSWORD, SERVICE, SimApplication, type AccessWorld } from './application.ts'

const ADMIN = internalGrant({ action: 'admin' })
const READER = parseRoleName('reader@public')
const ROUNDS = 20
/** Enough for the backoff after the pushes that one round can lose. */
const QUIET_MS = 70_000

/** Changes and undoes what applications watch, while their access ends and returns. */
export async function playAccess(
  { clock, member }: EngineFixture,
  random: SimRandom,
): Promise<void> {
  const state = { weight: 0, md5: '', names: new Set<string>() }
  const world = { clock, member, state, isFaulty: false }
  const ops = { name: parseAccountName('ops'), password: PASSWORD, roles: [], isAdmin: true }
  await member.accountAdmin.create(ADMIN, ops)
  await member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const applications = ['app1', 'app2', 'app3'].map(
    (name) => new SimApplication(world, random.fork(name), parseAccountName(name)),
  )
  for (const application of applications) {
    await createUser(world, application)
    await application.subscribe()
  }
  for (let round = 0; round < ROUNDS; round++) {
    world.isFaulty = true
    for (let steps = random.between(1, 8); steps > 0; steps--) {
      if (random.coin(0.3)) await changeAccess(world, random.pick(applications), random)
      else await random.pick([changeService, changeConfig, changeName])(world, random)
      clock.pass(random.pick([0, 10, 600]))
    }
    world.isFaulty = false
    clock.pass(QUIET_MS)
    for (const application of applications) application.checkCurrent()
    await checkSilence(world, random.pick(applications))
  }
}

/** Checks that an application that has missed nothing gets nothing when its role returns. */
async function checkSilence(world: AccessWorld, application: SimApplication): Promise<void> {
  const { pushes, hasRole, name } = application
  if (!hasRole) return
  await toggleRole(world, application)
  await toggleRole(world, application)
  world.clock.pass(1_000)
  if (application.pushes > pushes) throw new Violation(`${name} got a needless push`)
}

async function changeAccess(
  world: AccessWorld,
  application: SimApplication,
  random: SimRandom,
): Promise<void> {
  if (!application.isKnown) return application.logIn()
  if (!application.hasRole || random.coin(0.6)) return toggleRole(world, application)
  await world.member.accountAdmin.remove(ADMIN, application.name)
  application.isKnown = false
  await createUser(world, application)
}

async function createUser({ member }: AccessWorld, { name }: SimApplication): Promise<void> {
  const user = { name, password: PASSWORD, roles: [READER], isAdmin: false }
  await member.accountAdmin.create(ADMIN, user)
}

async function toggleRole({ member }: AccessWorld, application: SimApplication): Promise<void> {
  application.hasRole = !application.hasRole
  const method = application.hasRole ? 'assignRole' : 'revokeRole'
  await member.accountAdmin[method](ADMIN, application.name, READER)
}

async function changeService({ member, state }: AccessWorld, random: SimRandom): Promise<void> {
  state.weight = random.between(1, 3)
  const changed = instance(1, { weight: parseWeight(state.weight) })
  await member.connections.register(toWriteService(SERVICE), connectionId('provider'), [changed])
}

async function changeConfig({ member, state }: AccessWorld, random: SimRandom): Promise<void> {
  const content = random.pick(['good', 'bad', ''])
  state.md5 = content && md5(content)
  if (content === '') await member.configs.remove(toWrite(CONFIG), FORMAL, AUTHOR)
  else await member.configs.publish(toWrite(CONFIG), publicationOf(content), AUTHOR)
}

async function changeName({ member, state }: AccessWorld, random: SimRandom): Promise<void> {
  const config = refOf(random.pick(['a', 'b']))
  if (state.names.delete(configKey(config))) {
    await member.configs.remove(toWrite(config), FORMAL, AUTHOR)
  } else {
    state.names.add(configKey(config))
    await member.configs.publish(toWrite(config), publicationOf('text'), AUTHOR)
  }
}
