import {
  containsScope,
  HOST_RULE_PREFIX,
  hostRuleKey,
  NO_END,
  readHostRule,
  type HostRule,
} from '../../core/registry/host-rules.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { ADDRESS_RULE_MS } from '../../core/registry/override.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Action, DrainHosts, WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import { INTERNAL_WRITE, type MaybePromise, type StoreClient } from '../store/store-client.ts'
import type { RuleExpiry } from '../store/rule-expiry.ts'
import { canonicalHost } from '../../kernel/address.ts'

/** Maximum characters of one rule, which is one record. */
const RULE_LENGTH_MAX = 100_000
/** Maximum characters of a rule's addresses. The rule of a larger host lists none. */
const ADDRESSES_LENGTH_MAX = 20_000
/** Maximum characters of an account's rules. That is about 2,000 hosts with 10 instances each. */
const ACCOUNT_LENGTH_MAX = 2_000_000

interface Deps {
  readonly durable: Pick<StoreClient, 'write' | 'addConsumer'>
  readonly clock: Pick<EngineClock, 'wall'>
  readonly ruleExpiry: RuleExpiry
}

/** Stores the rules that drain later instances on a host. Hosts have their canonical spelling. */
export class HostRules {
  readonly #deps: Deps
  readonly #byKey = new Map<string, { readonly rule: HostRule; readonly length: number }>()
  readonly #byHost = new Map<string, readonly HostRule[]>()

  constructor(deps: Deps) {
    this.#deps = deps
    deps.durable.addConsumer({
      prefix: HOST_RULE_PREFIX,
      read: ({ key, value }) => ({
        key,
        rule: value === undefined ? undefined : readHostRule(value),
        length: value?.length ?? 0,
      }),
      apply: (entries) => {
        for (const { key, rule, length } of entries) this.#apply(key, rule, length)
      },
    })
  }

  get hosts(): Iterable<string> {
    return this.#byHost.keys()
  }

  /** Returns the rule that covers an instance for the longest time, if any. */
  find(ref: ServiceRef, instance: Pick<Instance, 'ip'>): HostRule | undefined {
    if (this.#byHost.size === 0) return undefined
    return this.#byHost
      .get(canonicalHost(instance.ip))
      ?.find((rule) => containsScope(rule.scopes, ref) && this.#deps.ruleExpiry.isLive(rule))
  }

  /** Returns a host's rules, reduced to the scopes that the caller may read or is affected by. */
  list(grant: Grant<Action>, host: string): readonly HostRule[] {
    const readable = grant.serviceScopes('read')
    return (this.#byHost.get(host) ?? []).flatMap((rule) => {
      const scopes = rule.scopes.filter(
        (scope) =>
          containsScope(readable, scope) || readable.some((own) => containsScope([scope], own)),
      )
      return scopes.length > 0 && this.#deps.ruleExpiry.isLive(rule) ? [{ ...rule, scopes }] : []
    })
  }

  /** Stores a rule for the services that the caller may write. Returns true if that is a change. */
  add(grant: Grant<DrainHosts>, host: string, present: readonly string[]): MaybePromise<boolean> {
    const { durable, clock, ruleExpiry } = this.#deps
    const by = grant.account
    const key = hostRuleKey({ host, by })
    return durable.write(grant, () => {
      const scopes = grant.serviceScopes('write')
      const at = clock.wall()
      const old = this.#byKey.get(key)?.rule
      const isCovered =
        old && ruleExpiry.isLive(old) && scopes.every((one) => containsScope(old.scopes, one))
      // An account cannot prolong the drain of services that it may no longer write.
      const isWider = isCovered && !old.scopes.every((one) => containsScope(scopes, one))
      const term = isWider ? old : ({ at, until: NO_END, isLasting: true } as const)
      const rule: HostRule = isCovered
        ? { ...old, ...term }
        : { host, by, ...term, scopes, addresses: [] }
      const all = [...new Set([...rule.addresses, ...present])]
      const addresses = all.join().length > ADDRESSES_LENGTH_MAX ? [] : all
      const value = JSON.stringify({ ...rule, addresses })
      this.#checkQuota(by, value.length, old)
      return { changes: [{ key, value }], outcome: !isCovered || rule.isLasting !== old.isLasting }
    })
  }

  /** Gives a host's lasting rules an end if its address has no instance, and otherwise none. */
  async setOccupied(host: string, isOccupied: boolean): Promise<void> {
    const { durable, clock } = this.#deps
    const isOutdated = (rule: HostRule | undefined): rule is HostRule =>
      rule?.isLasting === true && (rule.until === NO_END) !== isOccupied
    for (const key of (this.#byHost.get(host) ?? []).filter(isOutdated).map(hostRuleKey)) {
      await durable.write(INTERNAL_WRITE, () => {
        const rule = this.#byKey.get(key)?.rule
        if (!isOutdated(rule)) return { changes: [], outcome: undefined }
        const until = isOccupied ? NO_END : clock.wall() + ADDRESS_RULE_MS
        return { changes: [{ key, value: JSON.stringify({ ...rule, until }) }], outcome: undefined }
      })
    }
  }

  /**
   * Removes an address from the rules that the caller may end whole. A rule ends if none of its
   * other addresses `isListed`. Returns true if that is a change.
   */
  async release(
    grant: Grant<WriteService>,
    host: string,
    address: string,
    isListed: (address: string) => boolean,
  ): Promise<boolean> {
    const writable = grant.serviceScopes('write')
    const isAffected = ({ addresses, scopes }: HostRule): boolean =>
      addresses.includes(address) && scopes.every((scope) => containsScope(writable, scope))
    const keys = (this.#byHost.get(host) ?? []).filter(isAffected).map(hostRuleKey)
    for (const key of keys) {
      await this.#deps.durable.write(grant, () => {
        const rule = this.#byKey.get(key)?.rule
        if (rule === undefined || !isAffected(rule)) return { changes: [], outcome: undefined }
        const addresses = rule.addresses.filter((other) => other !== address)
        const value = addresses.some(isListed) ? JSON.stringify({ ...rule, addresses }) : undefined
        return { changes: [{ key, value }], outcome: undefined }
      })
    }
    return keys.length > 0
  }

  /** Ends the scopes of a host's rules that the caller may write whole. Returns true if any. */
  async remove(grant: Grant<DrainHosts>, host: string): Promise<boolean> {
    const writable = grant.serviceScopes('write')
    let isChanged = false
    for (const key of (this.#byHost.get(host) ?? []).map(hostRuleKey)) {
      const hasWritten = await this.#deps.durable.write(grant, () => {
        const rule = this.#byKey.get(key)?.rule
        const scopes = rule?.scopes.filter((scope) => !containsScope(writable, scope))
        if (scopes?.length === rule?.scopes.length) return { changes: [], outcome: false }
        const value = scopes?.length === 0 ? undefined : JSON.stringify({ ...rule, scopes })
        return { changes: [{ key, value }], outcome: true }
      })
      isChanged ||= hasWritten
    }
    return isChanged
  }

  #checkQuota(account: string, added: number, replaced: HostRule | undefined): void {
    if (added > RULE_LENGTH_MAX) {
      throw new CairnError(
        'too_large',
        'this account has too many permissions for a host rule: pass --keep=false',
      )
    }
    const own = this.#byKey.values().filter(({ rule }) => rule.by === account && rule !== replaced)
    if (own.reduce((sum, { length }) => sum + length, added) > ACCOUNT_LENGTH_MAX) {
      throw new CairnError('too_large', 'this account keeps too many hosts drained: undrain some')
    }
  }

  #apply(key: string, rule: HostRule | undefined, length: number): void {
    const old = this.#byKey.get(key)?.rule
    const host = (rule ?? old)?.host ?? ''
    const rules = this.#byHost.get(host)?.filter((other) => other !== old) ?? []
    if (rule === undefined) this.#byKey.delete(key)
    else {
      this.#byKey.set(key, { rule, length })
      rules.push(rule)
    }
    if (rules.length === 0) this.#byHost.delete(host)
    else
      this.#byHost.set(
        host,
        rules.toSorted((a, b) => b.until - a.until),
      )
    this.#deps.ruleExpiry.track(key, rule && [rule], () => this.#prune(key))
  }

  #prune(key: string): MaybePromise<void> {
    return this.#deps.durable.write(INTERNAL_WRITE, () => {
      const rule = this.#byKey.get(key)?.rule
      const isOver = rule !== undefined && !this.#deps.ruleExpiry.isLive(rule)
      return { changes: isOver ? [{ key, value: undefined }] : [], outcome: undefined }
    })
  }
}
