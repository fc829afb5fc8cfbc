import { expect, test } from 'vitest'
import { FORMAL } from '../../../src/core/config/state.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { build, type EngineFixture } from '../build.ts'
import { ANYONE, AUTHOR, publicationOf, refOf, toWrite } from '../configs.ts'

const CONFIG = refOf('app')
const GRANT = internalGrant({ action: 'listen_configs', configs: [CONFIG] })
/** Longer than all repetitions of a notice. */
const HOUR_MS = 3_600_000

/** A connected client that acknowledges every notice, and does only what the test tells it. */
class Client {
  /** The time of each notice. */
  readonly notices: number[] = []
  onNotice: () => void = () => undefined
  readonly #site: EngineFixture
  #listener: Disposable | undefined

  constructor(site: EngineFixture) {
    this.#site = site
  }

  listen(content: string): void {
    const { member, clock } = this.#site
    const previous = this.#listener
    const watched = { ref: CONFIG, md5: md5(content) }
    this.#listener = member.watches.watch(
      GRANT,
      ANYONE,
      watched,
      (end) => {
        this.notices.push(clock.now())
        clock.at(clock.now() + 1, () => end('taken'))
        clock.at(clock.now() + 2, () => this.onNotice())
      },
      previous,
    )
    previous?.[Symbol.dispose]()
  }

  fetch(content: string): void {
    this.#site.member.watches.recordFetch(this.#listener, ANYONE, content && md5(content))
  }

  stopListening(): void {
    this.#listener?.[Symbol.dispose]()
  }
}

async function publish({ member }: EngineFixture, content: string): Promise<void> {
  await member.configs.publish(toWrite(CONFIG), publicationOf(content), AUTHOR)
}

/** Starts with a client that has the content `one`. */
async function start(): Promise<{ site: EngineFixture; client: Client }> {
  const site = await build()
  await publish(site, 'one')
  const client = new Client(site)
  client.listen('one')
  return { site, client }
}

test.each<[string, number, (client: Client) => void]>([
  ['fetches the change', 1, (client) => client.fetch('two')],
  ['reports the change', 1, (client) => client.listen('two')],
  ['stops listening', 1, (client) => client.stopListening()],
  ['does nothing', 7, () => undefined],
  ['only reports its old content', 7, (client) => client.listen('one')],
  ['fetches at the third notice', 3, (client) => client.notices[2] && client.fetch('two')],
])('a client that %s gets %i notices', async (_, count, react) => {
  const { site, client } = await start()
  client.onNotice = () => react(client)
  await publish(site, 'two')
  site.clock.pass(HOUR_MS)
  expect(client.notices).toHaveLength(count)
})

test('a forgotten notice of a deletion is repeated until the client has looked', async () => {
  const { site, client } = await start()
  client.onNotice = () => client.notices[1] && client.fetch('')
  await site.member.configs.remove(toWrite(CONFIG), FORMAL, AUTHOR)
  site.clock.pass(HOUR_MS)
  expect(client.notices).toHaveLength(2)
})

test('a client that has given up gets one notice per change, until it fetches again', async () => {
  const { site, client } = await start()
  const countNotices = async (content: string): Promise<number> => {
    await publish(site, content)
    site.clock.pass(HOUR_MS)
    return client.notices.splice(0).length
  }
  expect([await countNotices('two'), await countNotices('three')]).toEqual([7, 1])
  client.fetch('three')
  expect(await countNotices('four')).toBe(7)
})

test('many quick changes do not use up the tries', async () => {
  const { site, client } = await start()
  for (let n = 0; n < 10; n++) {
    await publish(site, `change ${n}`)
    site.clock.pass(100)
  }
  site.clock.pass(1_500)
  expect(client.notices).toHaveLength(11)
})

test('a fetch that a rollback has overtaken leads to another notice', async () => {
  const { site, client } = await start()
  await publish(site, 'two')
  await publish(site, 'one')
  site.clock.pass(100)
  client.notices.length = 0
  client.fetch('two')
  site.clock.pass(1_500)
  expect(client.notices).toHaveLength(1)
})

test('a client that listens with old content and does not fetch gets a notice', async () => {
  const { site, client } = await start()
  client.listen('older')
  site.clock.pass(1_500)
  expect(client.notices).toHaveLength(1)
})

test('notices that were sent together are repeated at different times', async () => {
  const { site, client } = await start()
  const other = new Client(site)
  other.listen('one')
  await publish(site, 'two')
  site.clock.pass(1_600)
  expect(other.notices[0]).toBe(client.notices[0])
  expect(other.notices[1]).not.toBe(client.notices[1])
})

test('2,000 clients that take four seconds to fetch get one notice each', async () => {
  const { site, client } = await start()
  const clients = [client, ...Array.from({ length: 1_999 }, () => new Client(site))]
  for (const each of clients) each.listen('one')
  await publish(site, 'two')
  site.clock.pass(4_000)
  for (const each of clients) each.fetch('two')
  site.clock.pass(HOUR_MS)
  expect(clients.flatMap(({ notices }) => notices)).toHaveLength(2_000)
})
