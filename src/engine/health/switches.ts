import type { EntryChange } from '../../core/store/write.ts'
import {
  DEFAULT_SWITCHES,
  switchEffect,
  type Switches,
  type SwitchSetting,
} from '../../core/nacos/switches.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Audit } from '../auth/audit.ts'
import type { AdminAction } from '../auth/actions.ts'
import type { StoreClient, EntryConsumer, MaybePromise } from '../store/store-client.ts'
import type { Telemetry } from '../ports.ts'

const PREFIX = 'switch/'

interface SwitchEntry {
  readonly entry: string
  readonly value: string | undefined
  readonly effect: Partial<Switches> | undefined
}

/** Holds the Nacos-style switches that operators set for all clients. They are stored durably. */
export class SwitchStore implements EntryConsumer<SwitchEntry> {
  readonly prefix: string = PREFIX
  readonly #audit: Pick<Audit, 'write'>
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #effects = new Map<string, Partial<Switches>>()
  #current: Switches = DEFAULT_SWITCHES

  constructor(
    durable: Pick<StoreClient, 'addConsumer'>,
    audit: Pick<Audit, 'write'>,
    telemetry: Pick<Telemetry, 'event'>,
  ) {
    this.#audit = audit
    this.#telemetry = telemetry
    durable.addConsumer(this)
  }

  get current(): Switches {
    return this.#current
  }

  set(grant: Grant<AdminAction>, { entry, value }: SwitchSetting): MaybePromise<'set'> {
    return this.#audit.write(grant, 'switch_set', `${entry}=${value}`, () => {
      return { changes: [{ key: PREFIX + entry, value }], outcome: 'set' }
    })
  }

  read({ key, value }: EntryChange): SwitchEntry {
    const entry = key.slice(PREFIX.length)
    return {
      entry,
      value,
      effect: value === undefined ? undefined : switchEffect({ entry, value }),
    }
  }

  apply(changes: readonly SwitchEntry[]): void {
    for (const { entry, value, effect } of changes) {
      if (effect === undefined) this.#effects.delete(entry)
      else this.#effects.set(entry, effect)
      this.#telemetry.event('info', 'switch_set', { entry, value: value ?? '' })
    }
    this.#current = Object.assign({}, DEFAULT_SWITCHES, ...this.#effects.values())
  }
}
