// Random calls that seek conflicts: few addresses, several writers, and mostly default values.

import { SeededRng } from '../../../src/kernel/rng.ts'
import type { ConfigStep } from './config.ts'
import { DEFAULT_VALUES, type Instance, type NamingStep, type Values } from './naming.ts'

/** Picks one of the choices. Repeating a choice makes it more likely. */
type Pick = <const Choice>(...choices: readonly Choice[]) => Choice

function createPick(seed: number): Pick {
  const rng = new SeededRng(seed)
  return <Choice>(...choices: readonly Choice[]) => choices[rng.u32() % choices.length] as Choice
}

export function randomNamingSteps(seed: number, count: number): readonly NamingStep[] {
  const pick = createPick(seed)
  const kinds = pick<readonly boolean[]>([true], [true], [true], [false], [true, true, false])
  const connections = ['A', 'B', 'C']
  const callers = pick(connections, [...connections, 'http'], ['A', 'http', 'script'])
  const clusters = pick(['DEFAULT'], ['DEFAULT'], ['DEFAULT', 'DEFAULT', 'east'])
  const target = (address: string = pick('a', 'a', 'a', 'b')) => {
    return { address, cluster: pick(...clusters), ephemeral: pick(...kinds) }
  }
  const values = (): Partial<Values> => ({
    ...pick({}, {}, {}, { weight: pick(0, 1, 2, 3) }),
    ...pick({}, {}, { enabled: pick(false, false, true) }),
    ...pick({}, {}, { metadata: { [pick('zone', 'stage')]: pick('1', '2') } }),
  })
  const instance = (at = target()): Instance => {
    // Checks decide whether a persistent instance is healthy.
    const healthy = !at.ephemeral || pick(true, true, true, true, false)
    return { ...at, ...DEFAULT_VALUES, ...pick({}, values()), healthy }
  }
  const register = (): NamingStep => {
    return { verb: 'register', by: pick(...callers), instance: instance() }
  }
  const batch = (): NamingStep => {
    const addresses: readonly string[] = pick(['a', 'b'], ['b', 'c'], ['a'], [])
    const instances = addresses.map((address) => instance({ ...target(address), ephemeral: true }))
    return { verb: 'batch', by: pick(...connections), instances }
  }
  const deregister = (): NamingStep => {
    return { verb: 'deregister', by: pick(...callers, 'script'), target: target() }
  }
  const close = (): NamingStep => ({ verb: 'close', by: pick(...connections) })
  const update = (): NamingStep => {
    return { verb: 'update', api: pick('v1', 'v3'), target: target(), values: values() }
  }
  const rare = (): NamingStep => {
    const verb = pick('createService', 'updateService', 'updateService')
    return pick<NamingStep>(
      { verb: 'beat', target: { ...target(), ephemeral: true }, isFull: pick(false, true) },
      { verb, ephemeral: pick(...kinds), threshold: pick(0, 0.5, 1) },
      { verb: 'deleteService' },
      kinds.includes(true) ? batch() : register(),
    )
  }
  const makers = [register, register, register, deregister, close, update, rare]
  return Array.from({ length: count }, () => pick(...makers)())
}

export function randomConfigSteps(seed: number, count: number): readonly ConfigStep[] {
  const pick = createPick(seed)
  const publish = (): ConfigStep => ({
    verb: 'publish',
    api: pick('grpc', 'v1', 'v3'),
    channel: pick('formal', 'formal', 'formal', 'beta', 'otherBeta', 'tag'),
    content: pick('x', 'y', 'z'),
    expected: pick(undefined, undefined, undefined, 'x', 'y'),
    type: pick(undefined, undefined, 'yaml', 'properties'),
    labels: pick(undefined, undefined, 'red', 'green'),
  })
  const remove = (): ConfigStep => {
    return { verb: pick('remove', 'removeTag', 'stopBeta'), api: pick('grpc', 'v1', 'v3') }
  }
  return Array.from({ length: count }, () => pick(publish, publish, remove)())
}
