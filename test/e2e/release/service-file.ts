/** Writes a version of a drawn release as a service file. */
import { listServing, type Backend, type Release, type Version } from './draw-release.ts'

export const CHECK_TIMEOUT_MS = 3_000
/** If instances hang, the release must not try so many services one after the other. */
const COMPANIONS = 64

/** Returns the service that the clients use. No name contains another, or an export has both. */
export function serviceOf({ seed }: Release): string {
  return `shop${seed}-main`
}

/** Returns the other services of the file. */
export function listCompanions({ seed, fate }: Release): readonly string[] {
  return Array.from({ length: fate === 'hang' ? COMPANIONS : 0 }, (_, i) => `shop${seed}-${i}`)
}

export function listNames(release: Release): readonly string[] {
  const extra = release.features.has('extra name') ? [`live${release.seed}.nacos`] : []
  return [`${serviceOf(release)}.nacos`, ...extra]
}

export function metadataOf({ colour, kind }: Backend): Readonly<Record<string, string>> {
  return { colour, tier: kind === 'spare' ? 'spare' : 'main' }
}

export function formatFile(release: Release, version: Version, port: number): string {
  const { seed, features } = release
  const { backends, live, checkPath } = version
  const instances = backends
    .filter(({ kind }) => kind !== 'self-registered')
    .map((backend) => {
      const { colour, tier } = metadataOf(backend)
      const isIdle = features.has('weights') && tier === 'main' && colour !== live
      const fields = [
        `address = "${backend.host}:${port}"`,
        `weight = ${isIdle ? 0 : 1}`,
        `standby = ${backend.kind === 'standby'}`,
        `metadata = { colour = "${colour}", tier = "${tier}" }`,
      ]
      return `{ ${fields.join(', ')} }`
    })
  const route = (selector: string): string =>
    JSON.stringify([selector, ...(features.has('fallback') ? ['tier=spare'] : [])])
  const isRoutedByColour = !features.has('split') && !features.has('weights')
  const interval = features.has('long interval') ? '5m' : '1s'
  const times = `interval = "${interval}", timeout = "${CHECK_TIMEOUT_MS}ms"`
  const check = `check = { type = "http", path = "${checkPath}", ${times} }`
  const newest = listServing(version).findLast(({ kind }) => kind === 'regular')
  const lines = [
    `[service.${serviceOf(release)}]`,
    check,
    `instances = [${instances.join(', ')}]`,
    `route = ${route(isRoutedByColour ? `colour=${live}` : 'tier=main')}`,
    `nacos_routing = ${!features.has('no Nacos routing')}`,
    features.has('split') ? `split = { "colour=green" = ${live === 'green' ? 100 : 0} }` : '',
    features.has('extra name') ? `names.live${seed} = ${route(`colour=${live}`)}` : '',
    ...listCompanions(release).map(
      (name) => `[service.${name}]\n${check}\ninstances = ["${newest?.host}:${port}"]`,
    ),
  ]
  return `${lines.join('\n')}\n`
}
