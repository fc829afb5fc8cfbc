import { bridgeStats, MINUTE, pass } from '../../engine/bridged.ts'
import { contentOf, refOf } from '../../engine/configs.ts'
import type { Provider } from './provider.ts'
import { CONFIGS } from './scenario.ts'
import { SIDES, type Site } from './site.ts'

/** Yields the running ephemeral providers that a side lacks, although no operator edited them. */
export function* findLateProviders(site: Site, providers: readonly Provider[]): Iterable<string> {
  for (const { ip, service, sides, wasEdited, protocol } of providers) {
    if (sides.size === 0 || wasEdited || protocol === 'persistent') continue
    for (const side of SIDES) {
      if (!site.seenAt(side, service).includes(ip)) yield `${side} is late to list ${ip}`
    }
  }
}

/** Yields the differences between the live providers and each side's list that the status omits. */
export function* findWrongProviders(site: Site, providers: readonly Provider[]): Iterable<string> {
  for (const provider of providers) {
    const { ip, service, sides, protocol, wasEdited } = provider
    const errors = site.errorsOf(service)
    const isNamed = errors.some((text) => text.includes(ip) || / and \d+ more/.test(text))
    const mayDiffer = wasEdited || protocol === 'persistent'
    if (!mayDiffer && errors.some((text) => text.includes(ip))) yield `false alarm for ${ip}`
    const isLive = [...sides].some((side) => !provider.isOfflineAt(side))
    for (const side of SIDES) {
      const isSeen = site.seenAt(side, service).includes(ip)
      if (isSeen === (isLive && !provider.isOfflineAt(side))) continue
      // Naming it never excuses the export of a dead address.
      if (isNamed && mayDiffer && !(isSeen && side === 'nacos')) continue
      yield `${side} ${isSeen ? 'lists the dead' : 'lacks the live'} ${protocol} provider ${ip}`
    }
  }
}

/** Returns the configs that differ. Only a deleted one may, if the status says that it is kept. */
export async function findWrongConfigs({ nacos, cairn }: Site): Promise<readonly string[]> {
  const [error] = bridgeStats(cairn)?.configErrors() ?? []
  const wrong: string[] = []
  for (const name of CONFIGS) {
    const remote = await nacos.configs.read(refOf(name))
    if (remote === undefined && error?.includes('kept until') === true) continue
    const local = await contentOf(cairn.member.configs, refOf(name))
    if (local !== remote?.content) wrong.push(`config ${name} differs`)
  }
  return wrong
}

/** Lets a minute pass, and returns the sides that were written to meanwhile. */
export async function findWrites(site: Site): Promise<readonly string[]> {
  const { registry, durable } = site.cairn.member
  const written = new Set<string>()
  const exports = site.nacos.bridgeWrites
  const revision = durable.appliedRevision
  registry.onCommit((changes) => {
    if (changes.some(({ kind }) => kind !== 'service_removed')) written.add('cairn')
  })
  await pass(site, MINUTE)
  if (durable.appliedRevision !== revision) written.add('cairn')
  if (site.nacos.bridgeWrites !== exports) written.add('nacos')
  return Array.from(written, (side) => `the bridge keeps writing to ${side}`)
}
