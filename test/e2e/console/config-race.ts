/**
 * Lets two users change one config in a seeded order.
 *
 * Each action has two steps. The user first loads a page and prepares the change, and later presses
 * the last button. The other user's steps fall in between. The browsers get no live events, so each
 * page is as outdated as it can be, and only the server's conditions protect a change.
 *
 * After each press, the stored config must satisfy three rules:
 *
 * 1. Either the user's whole change is stored, or nothing is, and the page says so.
 * 2. No other field has changed.
 * 3. No value that the user has not seen was replaced, unless a question has named that value.
 */
import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { write } from './config-page.ts'
import { button, uploadArchive, type ConfigSite } from './config-site.ts'
import type { User } from './dialog-cases.ts'

const KINDS = ['text', 'format', 'details', 'rollback', 'import', 'delete'] as const
type Kind = (typeof KINDS)[number]
const FIELDS = ['ann', 'bob', 'type', 'description'] as const
const FORMATS = ['text', 'yaml', 'properties'] as const

/** The config has one line for each user. It is undefined while it is deleted. */
type State = Readonly<Record<(typeof FIELDS)[number], string>>

interface Action {
  readonly kind: Kind
  readonly page: Page
  /** The config when the user loaded the page. */
  readonly seen: State | undefined
  /** The fields that the user wants to change. */
  readonly wanted: Partial<State>
}

const LAST_BUTTONS: Readonly<Record<Kind, RegExp>> = {
  text: /^Publish$/,
  format: /^Publish$/,
  rollback: /^Publish$/,
  details: /^Save$/,
  import: /^Import 1 config/,
  delete: /^Delete$/,
}
const DONE = /^Version \d+ published|^Details saved|^Imported 1 config|^G\/\S+ deleted/
const REFUSED = /somebody else (?:has changed|changed|removed) this|^Imported 0 of 1/i

function textOf({ ann, bob }: State): string {
  return `ann: ${ann}\na: 1\nb: 1\nc: 1\nbob: ${bob}\n`
}

export class ConfigRace {
  /** Has an entry such as `import done` or `text refused` for each press. */
  readonly outcomes: string[] = []
  readonly #site: ConfigSite
  readonly #rng: SeededRng
  readonly #dataId: string
  /** The last state of each version, by number. */
  readonly #versions = new Map<number, State>()
  #values = 0

  constructor(site: ConfigSite, seed: number) {
    this.#site = site
    this.#rng = new SeededRng(seed)
    this.#dataId = `race-${seed}`
  }

  /** Runs each kind of action `rounds` times. */
  async run(rounds: number): Promise<void> {
    for (const ann of ['first', 'second']) {
      const state = { ann, bob: ann, type: 'text', description: ann }
      await this.#site.publish(this.#dataId, textOf(state), { desc: ann })
      await this.#read()
    }
    const kinds = Array.from({ length: rounds }, () => KINDS).flat()
    const pending = new Map<User, Action>()
    while (kinds.length > 0 || pending.size > 0) {
      const user = this.#pick(['ann', 'bob'] as const)
      const action = pending.get(user)
      if (action === undefined && kinds.length > 0) {
        const seen = await this.#read()
        const [drawn = 'text'] = seen ? kinds.splice(this.#rng.u32() % kinds.length, 1) : []
        // Only a rollback and an import apply to a deleted config.
        const kind = seen ? drawn : this.#pick(['rollback', 'import'] as const)
        const wanted = await this.#prepare(user, kind, seen)
        pending.set(user, { kind, page: this.#site.pages[user], seen, wanted })
      } else if (action !== undefined && (pending.size === 2 || kinds.length === 0)) {
        await this.#finish(action)
        pending.delete(user)
      }
    }
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#rng.u32() % items.length] ?? expect.fail('nothing to pick')
  }

  async #read(): Promise<State | undefined> {
    const { published, about } = await this.#site.read(this.#dataId)
    if (published === null) return undefined
    const [, ann = '', bob = ''] = /^ann: (\S+)\n.*bob: (\S+)\n$/s.exec(published.content) ?? []
    const state = { ann, bob, type: published.type, description: about?.description ?? '' }
    expect(published.content).toBe(textOf(state))
    this.#versions.set(published.number ?? 0, state)
    return state
  }

  /** Does all of an action except for its last button. Returns the fields that it changes. */
  async #prepare(user: User, kind: Kind, seen: State | undefined): Promise<Partial<State>> {
    const load = (tab: string): Promise<Page> =>
      this.#site.load(user, `#/configs/G/${this.#dataId}${tab}`)
    const value = `${user}${++this.#values}`
    const type = this.#pick(FORMATS.filter((format) => format !== seen?.type))
    const base = seen ?? { ann: 'new', bob: 'new', type, description: '' }
    if (kind === 'text' || kind === 'format') {
      const page = await load('')
      const wanted = kind === 'text' ? { [user]: value } : { type }
      if (kind === 'text') await write(page, textOf({ ...base, ...wanted }))
      else await page.getByLabel('Format').selectOption(type)
      await button(page, 'Review 1 change').click()
      await button(page, 'Publish').waitFor()
      return wanted
    }
    if (kind === 'rollback') {
      const others = [...this.#versions].filter(([, old]) => !seen || textOf(old) !== textOf(seen))
      const [number, old] = this.#pick(others.slice(-3))
      const page = await load('/history')
      await button(page, `Roll back to version ${number}`).click()
      await button(page, 'Publish').waitFor()
      return Object.fromEntries(changedFields(seen, old).map((field) => [field, old[field]]))
    }
    if (kind === 'import') {
      const wanted = { ...base, [user]: value, type, description: value }
      const page = await this.#site.load(user, '#/configs/import')
      const item = `- group: G\n  dataId: ${this.#dataId}\n  type: ${type}\n  desc: ${value}\n`
      const metadata = { '.metadata.yml': `metadata:\n${item}` }
      await uploadArchive(page, { [`G/${this.#dataId}`]: textOf(wanted), ...metadata })
      await page.getByLabel(`Select ${this.#dataId}`).check()
      return wanted
    }
    const page = await load('/about')
    await button(page, kind === 'delete' ? 'Delete this config' : 'Edit details').click()
    await page.getByRole('dialog').waitFor()
    if (kind === 'delete') return {}
    await page.getByRole('dialog').getByLabel('Description').fill(value)
    return { description: value }
  }

  async #finish(action: Action): Promise<void> {
    const { kind, page } = action
    const before = await this.#read()
    await button(page, LAST_BUTTONS[kind]).press('Enter')
    await page.getByText(DONE).or(page.getByText(REFUSED)).first().waitFor()
    const isDone = await page.getByText(DONE).isVisible()
    this.outcomes.push(`${kind} ${isDone ? 'done' : 'refused'}`)
    if (isDone) return this.#expectStored(action, before, '')
    expect(await this.#read(), `a refused ${kind}`).toEqual(before)
    expect(before, `the cause of a refused ${kind}`).not.toEqual(action.seen)
    if (LAST_BUTTONS[kind].test('Publish')) await this.#publishAgain(action, before)
  }

  /** Publishes a refused draft, into which the page has merged the other user's change. */
  async #publishAgain(action: Action, before: State | undefined): Promise<void> {
    const { kind, page } = action
    const conflict = button(page, 'Resolve conflicts')
    // The reload proves that the draft has survived the refusal.
    await page.reload()
    await page.locator('.columns, .conflict').first().waitFor()
    if (await conflict.isVisible()) return button(page, 'Discard draft').click()
    // The page stores the merged draft after it has rendered.
    const { revision } = await this.#site.read(this.#dataId)
    await page.waitForFunction(
      `Object.values(localStorage).join().includes('"revision":"${revision}"')`,
    )
    if (await button(page, 'Publish').isDisabled()) {
      expect(before, 'the other user has made the same change').toMatchObject(action.wanted)
      return button(page, 'Discard draft').click()
    }
    await button(page, 'Publish').press('Enter')
    const question = page.getByRole('dialog', { name: 'Replace what somebody else has set?' })
    await page.getByText(DONE).or(question).waitFor()
    const warning = (await question.isVisible()) ? await question.innerText() : ''
    if (warning !== '') await button(question, 'Publish anyway').press('Enter')
    await page.getByText(DONE).waitFor()
    this.outcomes.push(`${kind} merged`)
    // The page has said that it recreates a deleted config.
    await this.#expectStored(before ? action : { ...action, seen: undefined }, before, warning)
  }

  async #expectStored(
    { kind, seen, wanted }: Action,
    before: State | undefined,
    warning: string,
  ): Promise<void> {
    const last = [...this.#versions.values()].at(-1)
    const after = await this.#read()
    if (kind === 'delete') {
      expect(after).toBeUndefined()
      if (before !== undefined) expect(before, 'the deleted config').toEqual(seen)
      return
    }
    expect(after, kind).toMatchObject(wanted)
    if (before === undefined) {
      expect(seen, `${kind} has undone a deletion`).toBeUndefined()
      expect(after?.description).toBe(wanted.description ?? last?.description)
      return
    }
    for (const field of changedFields(before, after)) {
      const isIntended = field in wanted && before[field] === seen?.[field]
      if (!isIntended) expect(warning, `${kind} replaced ${field}`).toContain(`${before[field]} →`)
    }
  }
}

function changedFields(
  before: State | undefined,
  after: State | undefined,
): readonly (keyof State)[] {
  return FIELDS.filter((field) => before?.[field] !== after?.[field])
}
