import { extraNameRef } from '../../core/dns/compile/name-claims.ts'
import type { RegistryService, ServiceRef } from '../../core/registry/state.ts'
import { compareServices, type Impact } from '../../core/risks/service-impact.ts'
import { applyIntent, type IntendedChange } from '../../core/routing/impact.ts'
import type { EngineClock } from '../ports.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'

interface Deps {
  readonly serviceQueries: {
    describe(service: RegistryService): { readonly dns: string }
    nameOf(ref: ServiceRef): string
  }
  readonly clock: Pick<EngineClock, 'wall'>
  readonly answers: AnswerPolicy
}

/** Returns the DNS names, without the zone, that a change would harm. */
export function listNamesAtRisk(
  { serviceQueries, clock, answers }: Deps,
  service: RegistryService,
  change: IntendedChange,
): Impact<string> {
  const context = { now: clock.wall(), policy: answers }
  const after = applyIntent(service, change)
  const { namesAtRisk, namesOnZeroShare, sitesAtRisk } = compareServices(service, after, context)
  const nameOf = (label: string | undefined): string => {
    return label === undefined
      ? serviceQueries.describe(service).dns
      : serviceQueries.nameOf(extraNameRef(service.ref, label))
  }
  return {
    namesAtRisk: namesAtRisk.map(nameOf),
    namesOnZeroShare: namesOnZeroShare.map(nameOf),
    sitesAtRisk: sitesAtRisk.map(({ name, site, reason }) => ({
      name: nameOf(name),
      site,
      reason,
    })),
  }
}
