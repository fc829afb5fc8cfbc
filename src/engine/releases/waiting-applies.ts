/**
 * Knows the applies that wait for their instances on any member, so that a newer one can end them
 * (`core/releases/wishes.ts`). A newer one first asks which services have such a release, which is
 * nearly always none. Only for those does it send its wishes.
 */
import { PREVIOUS_LEVEL } from '../../core/registry/features.ts'
import type { Plan } from '../../core/releases/plan.ts'
import { contradicts, type Wish } from '../../core/releases/wishes.ts'
import { ignore } from '../../kernel/errors.ts'
import { asObject, asObjects, asString, asStrings, parseJson } from '../../kernel/json.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { PeerFeatures } from '../ports.ts'

const LIST_TOPIC = 'waiting-applies'
const END_TOPIC = 'end-applies'
/** The wishes in one message. */
const WISHES_MAX = 50

export interface WaitingApply {
  /** The empty text stands for no owner. */
  readonly owner: string
  /** Returns the latest plans of the services that it still means to change, by service ID. */
  listPlans(): ReadonlyMap<string, Plan>
  /** Keeps it from switching. If the switch has begun, resolves once that has ended. */
  end(): Promise<void>
}

/** The IDs of the services that an owner's waiting applies mean to change. */
interface Awaited {
  readonly owner: string
  readonly services: readonly string[]
}

type Wishes = readonly (readonly [service: string, wish: Wish])[]

interface Deps {
  readonly queries: Pick<ClusterQueries, 'handle' | 'query'> | undefined
  readonly features: PeerFeatures | undefined
}

export class WaitingApplies {
  readonly #deps: Deps
  readonly #waiting = new Set<WaitingApply>()
  /** Hundreds of hosts may apply at once, so all that arrive during one query share the next. */
  #runningQuery: Promise<unknown> = Promise.resolve()
  #nextQuery: Promise<readonly Awaited[]> | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    const { queries } = deps
    queries?.handle(LIST_TOPIC, () => JSON.stringify(this.#listHere()))
    queries?.handle(END_TOPIC, async (text) => {
      const { owner, wishes } = asObject(parseJson(text))
      await this.#endHere(asString(owner), asObjects(wishes).map(readWish))
      return ''
    })
  }

  add(apply: WaitingApply): Disposable {
    this.#waiting.add(apply)
    return { [Symbol.dispose]: () => void this.#waiting.delete(apply) }
  }

  /** Returns the IDs of the services for which an owner has a waiting apply on any member. */
  async listServicesOf(owner: string): Promise<ReadonlySet<string>> {
    const all = [...this.#listHere(), ...(await this.#askPeers())]
    return new Set(all.flatMap((it) => (it.owner === owner ? it.services : [])))
  }

  /** Ends the waiting applies of an owner that contradict one of the wishes. */
  async endContradicting(owner: string, wishes: Wishes): Promise<void> {
    await this.#endHere(owner, wishes)
    for (let at = 0; at < wishes.length; at += WISHES_MAX) {
      const part = Array.from(wishes.slice(at, at + WISHES_MAX), ([service, it]) => ({
        service,
        ...it,
      }))
      await this.#query(END_TOPIC, JSON.stringify({ owner, wishes: part }))
    }
  }

  #listHere(): readonly Awaited[] {
    return Array.from(this.#waiting, (apply) => {
      return { owner: apply.owner, services: [...apply.listPlans().keys()] }
    })
  }

  #askPeers(): Promise<readonly Awaited[]> {
    if (this.#deps.queries === undefined) return Promise.resolve([])
    this.#nextQuery ??= this.#runningQuery.then(async () => {
      this.#nextQuery = undefined
      const replies = this.#query(LIST_TOPIC, '')
      this.#runningQuery = replies.catch(ignore)
      const entries = (await replies).flatMap((text) => asObjects(parseJson(text)))
      return entries.map(({ owner, services }) => {
        return { owner: asString(owner), services: asStrings(services) }
      })
    })
    return this.#nextQuery
  }

  /** A member of 0.12.0 would not reply, and so would delay every apply by a second. */
  async #query(topic: string, text: string): Promise<readonly string[]> {
    const { queries, features } = this.#deps
    const to = features?.others.filter((name) => features.featureLevelOf(name) !== PREVIOUS_LEVEL)
    return (await queries?.query(topic, text, to && { to }))?.answers ?? []
  }

  async #endHere(owner: string, wishes: Wishes): Promise<void> {
    const outdated = [...this.#waiting].filter((apply) => {
      if (apply.owner !== owner) return false
      const plans = apply.listPlans()
      return wishes.some(([service, wish]) => {
        const plan = plans.get(service)
        return plan !== undefined && contradicts(wish, plan)
      })
    })
    await Promise.all(outdated.map((apply) => apply.end()))
  }
}

function readWish({ service, digest, items }: Readonly<Record<string, unknown>>): Wishes[number] {
  if (typeof digest === 'string') return [asString(service), { digest }]
  const entries = Object.entries(asObject(items)).map(([item, it]) => [item, asString(it)] as const)
  return [asString(service), { items: Object.fromEntries(entries) }]
}
