import type { Instance } from '../../core/registry/instance.ts'
import {
  addDrain,
  includes,
  overlaps,
  removeDrains,
  widen,
  type Selection,
  type UndrainRequest,
} from '../../core/registry/rules/instance-drains.ts'
import { isDrain, type Rule } from '../../core/registry/rules/rule.ts'
import { addressSubject } from '../../core/registry/rules/subject.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Naming } from '../naming/naming.ts'
import type { EngineClock } from '../ports.ts'
import { authorOf } from '../store/store-client.ts'
import type { Rules } from './rules.ts'

interface Deps {
  readonly rules: Rules
  readonly naming: Naming
  readonly clock: Pick<EngineClock, 'wall'>
}

/** An address of a service, and which of its instances a request means. */
export type DrainTarget = Pick<Instance, 'ip' | 'port'> & Selection

export interface DrainRequest {
  readonly label?: string | undefined
  /** False for a drain from DNS only. */
  readonly coversNacos: boolean
}

/** Drains one address of a service. The drain is its owner's, and outlasts the instance. */
export class InstanceDrains {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Returns the drains of an address that concern the selected instances, present or not. */
  list({ action }: Grant<WriteService>, target: DrainTarget): readonly Rule[] {
    const rules = this.#deps.rules.get(addressSubject(action.service, target))
    return rules.filter((rule) => isDrain(rule) && overlaps(rule, target))
  }

  /** Returns true if that is a change. */
  async begin(
    grant: Grant<WriteService>,
    target: DrainTarget,
    { label, coversNacos }: DrainRequest,
  ): Promise<boolean> {
    const owner = { by: authorOf(grant) ?? '', user: grant.account, label }
    const effect = coversNacos ? 'out' : 'out_of_dns'
    return this.#edit(grant, target, (rules, present) => {
      const scope = widen(target, present)
      const isClusterOnly = scope.cluster !== undefined || undefined
      const at = this.#deps.clock.wall()
      return addDrain(rules, { effect, ...owner, at, ...scope, isClusterOnly })
    })
  }

  /**
   * Returns true if that is a change. Without a label, it also removes the metadata with which a
   * client has drained its instance.
   */
  async end(
    grant: Grant<WriteService>,
    target: DrainTarget,
    options: Omit<UndrainRequest, 'user'>,
  ): Promise<boolean> {
    const request = { ...options, user: grant.account }
    let isChanged = await this.#edit(grant, target, (rules, present) =>
      removeDrains(rules, target, request, present),
    )
    if (options.label !== undefined) return isChanged
    for (const { key } of this.#listPresent(grant, target).filter((one) => includes(target, one)))
      if (await this.#deps.naming.removeDrainKey(grant, key)) isChanged = true
    return isChanged
  }

  async #edit(
    grant: Grant<WriteService>,
    target: DrainTarget,
    edit: (rules: readonly Rule[], present: readonly Instance[]) => readonly Rule[],
  ): Promise<boolean> {
    const before = JSON.stringify(this.list(grant, target))
    await this.#deps.rules.edit(grant, [addressSubject(grant.action.service, target)], (rules) =>
      edit(rules, this.#listPresent(grant, target)),
    )
    return JSON.stringify(this.list(grant, target)) !== before
  }

  #listPresent(grant: Grant<WriteService>, target: DrainTarget): readonly Instance[] {
    return this.#deps.naming.find(grant)?.instances.atAddress(target) ?? []
  }
}
