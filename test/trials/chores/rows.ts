// Turns the chores into the rows of a run.
import { SeededRng } from '../../../src/kernel/rng.ts'
import { replaceProvider } from './applications.ts'
import type { Chore, Slip } from './chore.ts'
import { CLUSTER_CHORES } from './cluster-chores.ts'
import { CONFIG_CHORES, publish } from './config-chores.ts'
import { CREDENTIAL_CHORES } from './credential-chores.ts'
import { DNS_CHORES } from './dns-chores.ts'
import { expectCause, expectCleanStatus, restartMembers } from './members.ts'
import { SERVICE_CHORES } from './service-chores.ts'
import type { ChoreSite } from './site.ts'
import { TLS_CHORES } from './tls-chores.ts'

export const CHORES: readonly Chore[] = [
  ...SERVICE_CHORES,
  ...CONFIG_CHORES,
  ...DNS_CHORES,
  ...CREDENTIAL_CHORES,
  ...TLS_CHORES,
  ...CLUSTER_CHORES,
]
const VARIANTS = ['once', 'repeated', 'undone'] as const

export interface Row {
  readonly name: string
  run(site: ChoreSite): unknown
}

/** Checks that no caller is behind, and then changes things, which exposes a frozen client. */
export async function checkSite(site: ChoreSite): Promise<void> {
  const { judge } = site
  await Promise.all([
    judge.expect('orders', site.instances.tomcat),
    judge.expect('orders', site.instances[site.web]),
    judge.expect('config', site.greeting),
    judge.follow('zone', site.zone.address, () => undefined),
    judge.follow('upstream', site.upstream, () => undefined),
  ])
  await replaceProvider(site)
  await publish(site)
  await expectCleanStatus(site)
}

async function doChore(
  site: ChoreSite,
  chore: Chore,
  variant: (typeof VARIANTS)[number],
): Promise<void> {
  site.isRepeating = variant === 'repeated'
  const undo = await chore.run(site)
  site.isRepeating = false
  if (variant === 'undone') await undo?.()
}

async function makeSlip(site: ChoreSite, slip: Slip): Promise<void> {
  using _ = site.judge.excuse(slip.affects)
  const { output, correct } = await slip.make(site)
  await expectCause(site, output, slip.cause)
  await correct()
  await site.judge.expectRecovery(slip.affects)
}

/** Returns the named chores' rows. A seed gives a chore the same variant in any selection. */
export function drawRows(
  names: readonly string[],
  seed: number,
  hasSlips: boolean,
): readonly Row[] {
  const rng = new SeededRng(seed)
  const ranks = new Map<string | undefined, number>()
  const rows = CHORES.flatMap((chore) => {
    const earliest = ranks.get(chore.after) ?? 0
    const rank = earliest + rng.f64() * (1 - earliest)
    ranks.set(chore.name, rank)
    const variant = VARIANTS[Math.floor(rng.f64() * (chore.canUndo === true ? 3 : 2))] ?? 'once'
    const row: Row = hasSlips
      ? { name: `${chore.name}: ${chore.slip.name}`, run: (site) => makeSlip(site, chore.slip) }
      : { name: `${chore.name}: ${variant}`, run: (site) => doChore(site, chore, variant) }
    return names.includes(chore.name) ? [{ ...row, rank }] : []
  })
  return [
    { name: 'no chore', run: () => undefined },
    ...rows.toSorted((left, right) => left.rank - right.rank),
    { name: 'final restart', run: restartMembers },
  ]
}
