import type { Locator, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { write } from './config-page.ts'
import { button } from './config-site.ts'

const browser = new TestBrowser()

/** The times after the first click at which a second one follows, in ms. */
const INTERVALS = [50, 120, 200, 250, 300, 400] as const

interface Confirmation {
  readonly prepare: readonly string[]
  readonly route: string
  readonly before?: (page: Page) => Promise<unknown>
  /** The buttons that lead to the dialog. The last one is double-clicked. */
  readonly opens: readonly string[]
  readonly fill?: (dialog: Locator) => Promise<unknown>
  readonly confirm: string
  /** The text of the question or preview that the confirmation brings up under the pointer. */
  readonly next?: string
  /** The only writes that the page may send, by the end of their paths. */
  readonly writes: readonly string[]
}

const instance = (service: string, ip: string, kind = '&ephemeral=false'): string =>
  `POST /nacos/v1/ns/instance?serviceName=${service}&ip=${ip}&port=80${kind}`
const config = (dataId: string, more = ''): string =>
  `POST /nacos/v3/admin/cs/config?groupName=G&dataId=${dataId}&content=1${more}`
const namespace = (id: string): string =>
  `POST /nacos/v3/admin/core/namespace?namespaceId=${id}&namespaceName=${id}`
const record = (name: string, ip: string): string =>
  `POST /cairn/v1/record?name=${name}&values=${ip}`
const SERVICES = '#/services/DEFAULT_GROUP'

const CONFIRMATIONS: Readonly<Record<string, Confirmation>> = {
  'a record whose address has other names': {
    prepare: [record('dd1.z.example', '10.0.0.1'), record('dd2.z.example', '10.0.0.1')],
    route: '#/records',
    opens: ['Actions for dd2.z.example A', 'Delete'],
    confirm: 'Delete',
    next: 'Also delete the other names',
    writes: ['DELETE record'],
  },
  'the preview of an import of records': {
    prepare: [],
    route: '#/records',
    opens: ['Import'],
    fill: (dialog) => dialog.locator('textarea').fill('10.0.0.8 printer.lan'),
    confirm: 'Preview',
    next: '1 record set to add',
    writes: [],
  },
  'a key of a zone': {
    prepare: [
      'POST /cairn/v1/zone?name=keys.lan',
      'POST /cairn/v1/zone/key?name=dhcp&zones=keys.lan',
    ],
    route: '#/records',
    opens: ['Delete the key dhcp'],
    confirm: 'Delete',
    writes: ['DELETE key'],
  },
  'a zone with records': {
    prepare: ['POST /cairn/v1/zone?name=old.lan', record('nas.old.lan', '10.0.0.2')],
    route: '#/records',
    opens: ['Delete the zone old.lan'],
    confirm: 'Delete the records too',
    next: 'This deletes 1 record set.',
    writes: [],
  },
  'a service': {
    prepare: [instance('old', '127.0.1.1')],
    route: `${SERVICES}/old`,
    opens: ['Delete service'],
    confirm: 'Delete',
    writes: ['DELETE service'],
  },
  'an override': {
    prepare: [
      instance('set', '127.0.2.1', EPHEMERAL),
      'POST /cairn/v1/instance/override?serviceName=set&ip=127.0.2.1&port=80&weight=3',
    ],
    route: `${SERVICES}/set`,
    opens: ['More actions for 127.0.2.1:80', 'Remove override'],
    confirm: 'Remove override',
    writes: ['DELETE override'],
  },
  'a change with risks': {
    prepare: [
      instance('last', '127.0.3.1', EPHEMERAL),
      instance('last', '127.0.3.2', EPHEMERAL),
      'POST /cairn/v1/instance/drain?serviceName=last&ip=127.0.3.2&port=80',
    ],
    route: `${SERVICES}/last`,
    opens: ['Drain'],
    confirm: 'Drain',
    writes: ['POST drain'],
  },
  'the drain of a host': {
    prepare: [instance('hosted', '127.0.4.1'), instance('hosted', '127.0.4.2')],
    route: '#/hosts/127.0.4.1',
    opens: ['Drain host'],
    confirm: 'Drain host',
    writes: ['POST drain'],
  },
  'a config': {
    prepare: [config('one'), config('two')],
    route: '#/configs',
    opens: ['More actions for one', 'Delete'],
    confirm: 'Delete',
    writes: ['DELETE config'],
  },
  'selected configs': {
    prepare: [config('selected')],
    route: '#/configs',
    before: (page) => page.getByLabel('Select selected').check(),
    opens: ['Delete…'],
    fill: (dialog) => dialog.getByLabel('Type 1 to confirm').fill('1'),
    confirm: 'Delete',
    writes: ['DELETE config'],
  },
  'plain text that also has a syntax error': {
    prepare: [config('cipher-a.json', '&type=json')],
    route: '#/configs/G/cipher-a.json',
    before: (page) => write(page, '{'),
    opens: ['Review 1 change', 'Publish'],
    confirm: 'Publish anyway',
    next: 'Publish with 1 syntax error?',
    writes: [],
  },
  'a gray release that overwrites': {
    prepare: [config('gray', '&tag=blue'), config('gray', '0')],
    route: '#/configs/G/gray',
    opens: ['Publish to all'],
    confirm: 'Overwrite and publish to all',
    writes: ['POST promote'],
  },
  'the alias of a namespace': {
    prepare: [namespace('aliased'), 'PUT /cairn/v1/namespace/alias?namespaceId=aliased&alias=a'],
    route: '#/namespaces',
    opens: ['More actions for aliased', 'Set DNS alias'],
    fill: (dialog) => dialog.getByLabel('DNS alias', { exact: true }).fill('b'),
    confirm: 'Save',
    writes: ['PUT alias'],
  },
  'a namespace': {
    prepare: [namespace('spare')],
    route: '#/namespaces',
    opens: ['More actions for spare', 'Delete'],
    fill: (dialog) => dialog.getByLabel('Type spare to confirm').fill('spare'),
    confirm: 'Delete',
    writes: ['DELETE namespace'],
  },
  'an API key': {
    prepare: [
      'POST /cairn/v1/users?username=job',
      'POST /cairn/v1/users/keys?username=job&desc=ci',
    ],
    route: '#/people/job',
    opens: ['Revoke key ci'],
    confirm: 'Revoke',
    writes: ['DELETE keys'],
  },
  'a password': {
    prepare: ['POST /cairn/v1/users?username=forgetful'],
    route: '#/people/forgetful',
    opens: ['Reset password'],
    fill: (dialog) => dialog.getByLabel('Password', { exact: true }).fill('a-long-password'),
    confirm: 'Reset',
    writes: ['PUT password'],
  },
  'a user': {
    prepare: ['POST /cairn/v1/users?username=gone'],
    route: '#/people/gone',
    opens: ['Delete user'],
    confirm: 'Delete user',
    writes: ['DELETE users'],
  },
}

/** A button that acts without a dialog, and whose place another action then takes. */
interface DirectAction extends Pick<Confirmation, 'prepare' | 'route' | 'before' | 'writes'> {
  readonly click: string | RegExp
}

const DIRECT_ACTIONS: Readonly<Record<string, DirectAction>> = {
  'a role of a user who has another': {
    prepare: [
      'POST /cairn/v1/users?username=two&role=reader@public',
      'POST /cairn/v1/roles/users?username=two&role=writer@public',
    ],
    route: '#/people/two',
    click: /^Revoke/,
    writes: ['DELETE users'],
  },
  'a permission of a role that has another': {
    prepare: ['a', 'b'].map(
      (name) => `POST /cairn/v1/roles/rights?role=own&action=r&resource=public:*:config/${name}`,
    ),
    route: '#/people',
    click: /^Revoke/,
    writes: ['DELETE rights'],
  },
  'one of two gray releases': {
    prepare: [config('grays'), config('grays', '&tag=blue'), config('grays', '&tag=green')],
    route: '#/configs/G/grays',
    click: /^Stop/,
    writes: ['DELETE config'],
  },
  'Review, which becomes Publish': {
    prepare: [config('reviewed')],
    route: '#/configs/G/reviewed',
    before: (page) => write(page, '2'),
    click: 'Review 1 change',
    writes: [],
  },
  'Drain, which becomes Return to service': {
    prepare: [instance('pair', '127.0.5.1', EPHEMERAL), instance('pair', '127.0.5.2', EPHEMERAL)],
    route: `${SERVICES}/pair`,
    click: 'Drain',
    writes: ['POST drain'],
  },
}

/** Browser code that records what each click has hit. */
const RECORD_CLICKS = `addEventListener('click', ({ target }) => {
  globalThis.hits?.push(target.matches('.click-shield') ? 'nothing' : target.textContent)
}, { capture: true })`

/**
 * Clicks a button, waits until `settled`, and clicks the same place again after each interval. The
 * page's clock stands still in between, so the intervals are exact on a busy machine too.
 */
async function doubleClick(
  page: Page,
  target: Locator,
  settled: () => Promise<unknown>,
): Promise<void> {
  await target.click({ trial: true })
  await page.clock.pauseAt((await page.evaluate<number>('Date.now()')) + 3_000)
  const { x, y, width, height } = (await target.boundingBox()) ?? expect.fail('no button')
  await page.mouse.click(x + width / 2, y + height / 2)
  await settled()
  await page.evaluate('globalThis.hits = []')
  for (const [index, interval] of INTERVALS.entries()) {
    await page.clock.runFor(interval - (INTERVALS[index - 1] ?? 0))
    // A hand slips, after which the browser counts a new single click.
    await page.mouse.click(x + width / 2 + index, y + height / 2)
  }
  expect(await page.evaluate('globalThis.hits')).toEqual(INTERVALS.map(() => 'nothing'))
  await page.clock.runFor(500)
  await page.clock.resume()
}

/** Collects a page's writes. Previews and checks are left out. */
function watchWrites(page: Page): string[] {
  const writes: string[] = []
  page.on('request', (request) => {
    const { pathname, search } = new URL(request.url())
    const isPreview =
      /\/(?:impact|check|free)$/.test(pathname) ||
      `${search}${request.postData()}`.includes('dryRun=true')
    if (request.method() !== 'GET' && !isPreview)
      writes.push(`${request.method()} ${pathname.split('/').at(-1)}`)
  })
  return writes
}

describe.skipIf(!HAS_CHROMIUM)('double clicks (skipped without Chromium)', () => {
  const site = sharedServer(async () => {
    const server = await TestServer.start()
    const page = await browser.open(server.url)
    await page.addInitScript(RECORD_CLICKS)
    await page.clock.install()
    const stop = async (): Promise<void> => {
      await page.context().close()
      await server[Symbol.asyncDispose]()
    }
    return { url: server.url, page, sent: watchWrites(page), [Symbol.asyncDispose]: stop }
  })

  /** Prepares the data of a case, and loads its page. */
  async function load(name: string, { prepare, route, before }: DirectAction | Confirmation) {
    const { url, page, sent } = site()
    for (const request of prepare) {
      const [method = '', path = ''] = request.split(' ')
      await new NacosApi(url).call(method, path)
    }
    // A new query string reloads the page.
    await page.goto(`${url}/?${encodeURIComponent(name)}${route}`)
    sent.length = 0
    await before?.(page)
  }

  test.for(Object.entries(CONFIRMATIONS))(
    'only the first click acts on %s',
    async ([name, confirmation]) => {
      const { opens, fill, confirm, next, writes } = confirmation
      const { page, sent } = site()
      await load(name, confirmation)
      for (const label of opens.slice(0, -1)) await button(page, label).click()
      const dialog = page.locator('dialog')
      const opener = button(page, opens.at(-1) ?? '')
      await doubleClick(page, opener, () => dialog.waitFor({ state: 'attached' }))
      expect(sent).toEqual([])

      await fill?.(dialog)
      await doubleClick(page, button(dialog, confirm), () =>
        next === undefined
          ? dialog.waitFor({ state: 'detached' })
          : dialog.getByText(next).first().waitFor({ state: 'attached' }),
      )
      await expect.poll(() => sent).toEqual(writes)
      expect(await dialog.count()).toBe(next === undefined ? 0 : 1)
      expect(browser.takeErrors()).toEqual([])
    },
  )

  test.for(Object.entries(DIRECT_ACTIONS))(
    'only the first click acts on %s',
    async ([name, action]) => {
      const { page, sent } = site()
      await load(name, action)
      const expectWrites = (): Promise<void> => expect.poll(() => sent).toEqual(action.writes)
      await doubleClick(page, button(page, action.click).first(), expectWrites)
      await expectWrites()
    },
  )
})
