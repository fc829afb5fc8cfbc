import type { Page } from 'playwright-core'
import { uploadArchive } from './config-site.ts'

// One case for each place of the console that asks for a preview. console-previews.long.test.ts
// runs them, and an architecture test checks that none is missing.

type Step = (page: Page) => Promise<unknown>
type Request = readonly [request: string, form: Readonly<Record<string, string>>]

interface PreviewCase {
  /** The file below `src/console/pages` that asks for the preview. */
  readonly source: string
  readonly route: string
  /** The steps before `open`, during which previews still work. */
  readonly before?: Step
  /** Makes the page ask for the preview. */
  readonly open: Step
  /** Set if the preview only illustrates a form, whose saving has a guarded step of its own. */
  readonly isIllustration?: true
}

function define(serviceName: string, definition: object): Request {
  const text = JSON.stringify({ check: { type: 'none' }, ...definition })
  return ['PUT /cairn/v1/service/definition', { serviceName, definition: text }]
}

export const PREPARATION: readonly Request[] = [
  define('web', { instances: ['127.0.0.11:80', '127.0.0.12:80', '127.0.0.13:80'] }),
  define('shop', {
    instances: ['127.0.0.31:80', { address: '127.0.0.32:80', metadata: { v: '2' } }],
    split: { 'v=2': 5 },
  }),
  define('spare', { instances: ['127.0.0.41:80', '127.0.0.42:80'] }),
  ['POST /cairn/v1/hosts/drain', { ip: '127.0.0.13' }],
  ['POST /cairn/v1/hosts/drain', { ip: '127.0.0.42' }],
  [
    'POST /cairn/v1/instance/override',
    { serviceName: 'web', ip: '127.0.0.12', port: '80', weight: '2' },
  ],
  ['POST /cairn/v1/record', { name: 'nas.lan', values: '10.0.0.5' }],
  ['POST /cairn/v1/record', { name: 'old.lan', values: '10.0.0.6' }],
  ['POST /cairn/v1/record', { name: 'older.lan', values: '10.0.0.6' }],
  ['POST /cairn/v1/zone', { name: 'zone.example', accept: 'zone.example' }],
  ['POST /cairn/v1/record', { name: 'www.zone.example', values: '10.0.0.7' }],
  ['POST /nacos/v3/admin/cs/config', { groupName: 'G', dataId: 'app.yaml', content: 'a: 1' }],
  ['POST /nacos/v3/admin/core/namespace', { namespaceId: 'team', namespaceName: 'team' }],
]

const WEB = '#/services/DEFAULT_GROUP/web'

/** Clicks the buttons with these names in turn, in the topmost dialog if one is open. */
function press(...names: readonly string[]): Step {
  return async (page) => {
    for (const name of names) {
      const dialogs = page.getByRole('dialog')
      const within = (await dialogs.count()) > 0 ? dialogs.last() : page
      await within.getByRole('button', { name, exact: true }).first().click()
    }
  }
}

function pressInRow(address: string, name: string): Step {
  return (page) =>
    page.getByRole('row', { name: address }).getByRole('button', { name, exact: true }).click()
}

/** Opens a dialog with these buttons, and fills in its fields by label. */
function fillIn(buttons: readonly string[], fields: Readonly<Record<string, string>> = {}): Step {
  return async (page) => {
    await press(...buttons)(page)
    const dialog = page.getByRole('dialog')
    await dialog.waitFor()
    for (const [label, value] of Object.entries(fields))
      await dialog.getByLabel(label).first().fill(value)
  }
}

/** The previews outside a dialog. console-config-outcomes.long.test.ts tests them. */
export const PAGE_PREVIEW_SOURCES: readonly string[] = ['config-import/import-flow.tsx']

export const PREVIEW_CASES: Readonly<Record<string, PreviewCase>> = {
  'create a service': {
    source: 'service-list/create-service.tsx',
    route: '#/services',
    async before(page) {
      await fillIn(['Create service'], { 'Service name': 'new' })(page)
      await page.locator('[name=addresses]').fill('127.0.0.51:80')
    },
    open: press('Create'),
  },
  'drain several services': {
    source: 'service-list/bulk-actions.ts',
    route: '#/services',
    before: (page) => page.getByLabel('Select shop').check(),
    open: press('Drain'),
  },
  'delete a service': {
    source: 'service-detail/delete-service.ts',
    route: WEB,
    open: press('Delete service'),
  },
  'add an instance': {
    source: 'service-detail/service-actions.tsx',
    route: WEB,
    before: fillIn(['Add instance'], { 'IP address or host name': '127.0.0.14' }),
    open: press('Add'),
  },
  'drain an instance': {
    source: 'service-detail/actions.ts',
    route: WEB,
    open: pressInRow('127.0.0.11:80', 'Drain'),
  },
  'return an instance of a drained host': {
    source: 'service-detail/actions.ts',
    route: WEB,
    open: pressInRow('127.0.0.13:80', 'Return to service'),
  },
  'remove an instance': {
    source: 'service-detail/actions.ts',
    route: WEB,
    open: press('More actions for 127.0.0.11:80', 'Remove now'),
  },
  'remove an override': {
    source: 'service-detail/actions.ts',
    route: WEB,
    open: press('More actions for 127.0.0.12:80', 'Remove override'),
  },
  'save weights': {
    source: 'service-detail/actions.ts',
    route: WEB,
    before: (page) => page.getByLabel('Weight of 127.0.0.11:80').first().fill('3'),
    open: press('Save weights'),
  },
  'edit metadata': {
    source: 'service-detail/metadata.tsx',
    route: WEB,
    before: fillIn(['Edit'], { 'Key 1': 'team', 'Value 1': 'x' }),
    open: press('Save'),
  },
  'edit a check': {
    source: 'service-detail/send-check.ts',
    route: `${WEB}/checks`,
    async before(page) {
      await press('Edit check')(page)
      await page.getByLabel('Check type').selectOption('http')
    },
    open: press('Save'),
  },
  'edit the routing': {
    source: 'service-detail/routing-dialog.tsx',
    route: `${WEB}/routing`,
    open: press('Edit routing'),
    isIllustration: true,
  },
  'promote a canary': {
    source: 'service-detail/canary-notes.tsx',
    route: '#/services/DEFAULT_GROUP/shop',
    open: press('Promote'),
  },
  'drain a host': {
    source: 'hosts/host-page.tsx',
    route: '#/hosts/127.0.0.11',
    open: press('Drain host'),
  },
  'return a host': {
    source: 'hosts/drain-host.ts',
    route: '#/hosts/127.0.0.13',
    open: press('Return to service'),
  },
  'undo the return of a host': {
    source: 'hosts/drain-host.ts',
    route: '#/hosts/127.0.0.42',
    async before(page) {
      await press('Return to service')(page)
      await page.getByText('1 instance returned to service.').waitFor()
    },
    open: press('Undo'),
  },
  'delete a config': {
    source: 'config-list/delete-config.ts',
    route: '#/configs',
    open: press('More actions for app.yaml', 'Delete'),
  },
  'import configs': {
    source: 'config-import/import-flow.tsx',
    route: '#/configs/import',
    async before(page) {
      const firstCheck = page.waitForResponse('**/import/check?*')
      await uploadArchive(page, { 'G/imported': 'a' })
      await firstCheck
    },
    open: press('Import 1 config into public'),
  },
  'set the alias of a namespace': {
    source: 'namespaces/actions.ts',
    route: '#/namespaces',
    before: fillIn(['More actions for team', 'Set DNS alias'], { 'DNS alias': 'crew' }),
    open: press('Save'),
  },
  'add a record': {
    source: 'records/actions.ts',
    route: '#/records',
    before: fillIn(['Add record'], { Name: 'git.lan', Value: '10.0.0.8' }),
    open: (page) => page.locator('dialog [type=submit]').click(),
  },
  'edit a record': {
    source: 'records/actions.ts',
    route: '#/records',
    async before(page) {
      await press('Actions for nas.lan A', 'Edit')(page)
      await page.locator('dialog textarea').fill('10.0.0.9')
    },
    open: press('Save'),
  },
  'delete a record': {
    source: 'records/actions.ts',
    route: '#/records',
    open: press('Actions for nas.lan A', 'Delete'),
  },
  'delete the other names of an address': {
    source: 'records/actions.ts',
    route: '#/records',
    async before(page) {
      await press('Actions for old.lan A', 'Delete')(page)
      await page.getByRole('dialog', { name: 'old.lan A' }).waitFor()
    },
    open: press('Delete'),
  },
  'count the records of a zone': {
    source: 'records/actions.ts',
    route: '#/records',
    open: press('Delete the zone zone.example'),
  },
  'delete a zone': {
    source: 'records/actions.ts',
    route: '#/records',
    async before(page) {
      await press('Delete the zone zone.example')(page)
      await page.getByRole('dialog', { name: 'zone.example' }).waitFor()
    },
    open: (page) => page.getByRole('dialog').getByRole('button').last().click(),
  },
  'import records': {
    source: 'records/import-dialog.tsx',
    route: '#/records',
    async before(page) {
      await press('Import')(page)
      await page.locator('dialog textarea').fill('10.0.0.10 printer')
    },
    open: press('Preview'),
  },
}
