import type { Instance, OwnInstance } from '../../core/registry/instance.ts'
import type { Rule } from '../../core/registry/rules/rule.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { EntryChange } from '../../core/store/write.ts'

/** What a write of an instance needs to know of the operators' rules (`engine/rules`). */
export interface NamingRules {
  /** Returns the instance that readers will see, once the rules in `ended` are gone. */
  apply(ref: ServiceRef, own: OwnInstance, ended?: readonly Rule[]): Instance
  /** Returns the store writes that end some rules. */
  entriesWithout(ended: readonly Rule[]): readonly EntryChange[]
}
