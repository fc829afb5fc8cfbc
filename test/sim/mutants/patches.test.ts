import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { HALF_ALIVE_MUTANTS } from '../cluster/half-alive-mutants.ts'
import { CLUSTER_MUTANTS } from '../cluster/mutants.ts'
import { SHARED_MUTANTS } from '../cluster/shared-mutants.ts'
import { WRITE_MUTANTS } from '../cluster/write-mutants.ts'
import { ETCD_MUTANTS } from '../etcd/mutants.ts'
import { OVERLOAD_MUTANTS } from '../overload/mutants.ts'
import { PUSH_MUTANTS } from '../pushes/mutants.ts'
import { ROLE_MUTANTS } from '../roles/mutants.ts'
import { MUTANTS, type Mutant } from './list.ts'

const ALL_MUTANTS: readonly Mutant[] = [
  ...MUTANTS,
  ...CLUSTER_MUTANTS,
  ...HALF_ALIVE_MUTANTS,
  ...SHARED_MUTANTS,
  ...WRITE_MUTANTS,
  ...ETCD_MUTANTS,
  ...OVERLOAD_MUTANTS,
  ...PUSH_MUTANTS,
  ...ROLE_MUTANTS,
]

function countMatches({ file, find }: Mutant): number {
  const source = readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
  return source.split(find).length - 1
}

// The mutants run only at night, so a change that outdates a patch would otherwise pass its checks.
test('the text that a mutant replaces occurs exactly once in its file', () => {
  const stale = ALL_MUTANTS.filter((mutant) => countMatches(mutant) !== 1)
  expect(stale.map(({ name }) => name)).toEqual([])
})
