import type { Rng } from '../../../kernel/rng.ts'
import { ReasonEvaluator } from '../why-record/instance-reason.ts'
import { WhyAnswer } from '../why-record/why-answer.ts'
import { LocalityPolicy } from '../selection/locality-policy.ts'
import { ECS_STATE, type ClientSubnet } from '../locality/client-subnet.ts'
import { ClientLocator, type Locality } from '../locality/client-locality.ts'
import { AddressPicker } from '../selection/address-picker.ts'
import { Asker, type KnownAskers } from '../selection/asker.ts'
import { LOCALITY_SCOPE, SectionSelection } from '../selection/selection.ts'
import { SectionSelector } from '../selection/section-selector.ts'
import type { DnsClient } from '../message/client.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import type { DnsQuery } from '../message/query.ts'
import { WeightedSampler } from '../selection/weighted-sampler.ts'
import type { Selectors } from '../selection/selectors.ts'
import { ServiceAnswer } from './service-answer.ts'

export interface SelectionSettings {
  /**
   * Decides the answer to an SRV query with a protocol, such as `_http._tcp.service`, when no
   * instance declares any protocol. If true, the answer is empty. If false, it lists all instances.
   */
  readonly strictSrv: boolean
  readonly askers: KnownAskers
  /**
   * Maps client networks to the Nacos cluster that is local to them. If absent, no client has a
   * local cluster.
   */
  readonly localities?: readonly Locality[]
  /** Forwarders whose EDNS Client Subnet option is trusted, in CIDR notation. */
  readonly ecsTrusted?: readonly string[]
}

/** The per-thread objects needed to choose a service's instances for the current query. */
export interface SelectionDeps {
  readonly table: DataView
  readonly message: MessageWriter
  readonly client: DnsClient
  readonly subnet: ClientSubnet
  readonly query: DnsQuery
  readonly selectors: Selectors
}

/**
 * Holds the per-thread objects that choose which instances of a service go into a DNS response. The
 * `_why` TXT diagnostics and the HTTP explain API read the same objects to report the reasons.
 */
export class SelectionContext {
  readonly settings: SelectionSettings
  readonly selectors: Selectors
  readonly subnet: ClientSubnet
  readonly choice: SectionSelection = new SectionSelection()
  readonly picker: AddressPicker
  readonly reasons: ReasonEvaluator
  readonly services: ServiceAnswer
  readonly #locality: LocalityPolicy

  constructor(
    { table, message, client, subnet, query, selectors }: SelectionDeps,
    settings: SelectionSettings,
    rng: Rng,
  ) {
    const { choice } = this
    const { strictSrv } = settings
    const { key } = query
    this.settings = settings
    this.selectors = selectors
    this.subnet = subnet
    const locator = new ClientLocator(settings.localities ?? [], client, subnet)
    this.#locality = new LocalityPolicy(table, locator, rng, choice)
    const asker = new Asker({ known: settings.askers, client, query, subnet })
    const sampler = new WeightedSampler(rng)
    this.picker = new AddressPicker({ table, selectors, asker, sampler, rng })
    this.reasons = new ReasonEvaluator(table, selectors, choice, key)
    const chooser = new SectionSelector(table, selectors, key, this.#locality, choice)
    const shared = { table, message, selectors, chooser, picker: this.picker, key, strictSrv }
    const why = new WhyAnswer({ ...shared, client, subnet, reasons: this.reasons })
    this.services = new ServiceAnswer({ ...shared, sampler, why, rng })
  }

  /** Clears the selection state for a new query. */
  reset(): void {
    const { choice, subnet } = this
    choice.block = 0
    choice.scope = LOCALITY_SCOPE.ANY
    if (subnet.state !== ECS_STATE.ABSENT) subnet.reset()
    if (this.#locality.isActive) this.#locality.reset()
  }
}
