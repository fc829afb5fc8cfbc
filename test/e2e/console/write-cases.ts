import type { Page } from 'playwright-core'
import { uploadArchive } from './config-site.ts'
import { write } from './config-page.ts'
import { DIALOG_CASES, type Api } from './dialog-cases.ts'

// One case for each action of the console that writes. console-writes.long.test.ts runs them, and
// an architecture test checks that each route of the console is here.

type Step = (page: Page) => Promise<unknown>
type Request = Readonly<Parameters<Api>>

export interface WriteCase {
  /** The write that the test delays, drops and refuses, as the console's source names it. */
  readonly sends: string
  readonly prepare?: readonly Request[]
  readonly route: string
  /** The steps that are not repeated for a second try. They may write, and report success. */
  readonly before?: Step
  /** Starts the action. The test confirms all of its dialogs. */
  readonly start: Step
  /** Set if `before` opens a form, which must then stay open. */
  readonly isForm?: true
  /** Set if the action is offered only once, as an undo is. Each try then begins with `prepare`. */
  readonly isOfferedOnce?: true
}

/** The routes that are no GET requests, but store nothing that the console could report. */
export const UNSTORED_ROUTES: readonly string[] = [
  // Questions
  'POST /config/check',
  'POST /configs/export',
  'POST /configs/unpack',
  'POST /host/impact',
  'POST /import/check',
  'POST /instances/free',
  'POST /namespace/impact',
  'POST /service/check/test',
  'POST /service/impact',
  // The browser's own session
  'POST /login',
  'POST /login/sso',
  'PUT /login',
  'DELETE /login',
]

const CONFIG = '/nacos/v3/admin/cs/config'
const NAMESPACE = '/nacos/v3/admin/core/namespace'
const API = '#/services/DEFAULT_GROUP/api'

const service = (serviceName: string, ...instances: readonly string[]): Request => [
  'PUT /cairn/v1/service/definition',
  { serviceName, definition: JSON.stringify({ instances, check: { type: 'none' } }) },
]
const instance = (ip: string, more = {}) => ({ serviceName: 'api', ip, port: '80', ...more })
const config = (dataId: string, content: string, more = {}): Request => [
  `POST ${CONFIG}`,
  { groupName: 'G', dataId, content, ...more },
]
const record = (name: string, values: string): Request => [
  'PUT /cairn/v1/record',
  { name, values, acceptAll: 'true' },
]
const zone = (name: string): Request => ['POST /cairn/v1/zone', { name, accept: name }]

export const PREPARATION: readonly Request[] = [
  service('api', ...[1, 2, 3, 4, 5, 6].map((host) => `127.0.1.${host}:80`)),
  service('single', '127.0.2.1:80'),
  ['POST /cairn/v1/instance/drain', instance('127.0.1.2')],
  ['POST /cairn/v1/instance/override', instance('127.0.1.3', { weight: '2' })],
  ['POST /cairn/v1/hosts/drain', { ip: '127.0.1.4' }],
  ['POST /cairn/v1/users', { username: 'job1', role: 'reader@public' }],
  ['POST /cairn/v1/users/keys', { username: 'job1', desc: 'ci' }],
  ['POST /cairn/v1/roles/rights', { role: 'crew', resource: 'record/*', action: 'r' }],
  [
    'PUT /cairn/v1/webhooks',
    JSON.stringify({ name: 'team', url: 'http://127.0.0.1:9/', names: ['none'] }),
  ],
  [`POST ${NAMESPACE}`, { namespaceId: 'lab', namespaceName: 'lab' }],
  config('plain', 'a'),
  config('tagged', 'a'),
  config('tagged', 'b', { tag: 'blue' }),
]

const nothing: Step = async () => {}
const awaitUndo: Step = (page) => page.getByRole('button', { name: 'Undo', exact: true }).waitFor()

/** Clicks the buttons with these names in turn. */
function press(...names: readonly (string | RegExp)[]): Step {
  return async (page) => {
    for (const name of names) await page.getByRole('button', { name, exact: true }).first().click()
  }
}

function pressInRow(row: string, name: string): Step {
  return (page) =>
    page.getByRole('row', { name: row }).getByRole('button', { name, exact: true }).first().click()
}

function inTurn(...steps: readonly Step[]): Step {
  return async (page) => {
    for (const step of steps) await step(page)
  }
}

function confirm(title: string): Step {
  return (page) => page.getByRole('dialog', { name: title }).getByRole('button').last().click()
}

/** The case of a form that `DIALOG_CASES` knows how to open and fill in. */
function form(name: string, sends: string): WriteCase {
  const { prepare = [], route, open, fill } = DIALOG_CASES[name] ?? missing(name)
  const before: Step = async (page) => {
    await open(page, 'ann')
    await fill?.(page.locator(`dialog[data-name="${name}"]`), 'ann')
  }
  return { sends, prepare, route, before, start: nothing, isForm: true }
}

function missing(name: string): never {
  throw new Error(`there is no dialog ${name}`)
}

/** The case of the Undo that is offered after `before`. */
function undo({ before = nothing, ...rest }: Omit<WriteCase, 'start'>): WriteCase {
  return { ...rest, before: inTurn(before, awaitUndo), start: press('Undo'), isOfferedOnce: true }
}

const edit: Step = async (page) => {
  await write(page, `typed at ${performance.now()}`)
  await press('Review 1 change')(page)
}

const SERVICES_AND_HOSTS: Readonly<Record<string, WriteCase>> = {
  'create a service': form('new-service', 'PUT /service/policy'),
  'add an instance': form('add-instance', 'PUT /instance'),
  'edit a check': form('check', 'PUT /service/check'),
  'remove a check': {
    sends: 'DELETE /service/check',
    route: '#/services/DEFAULT_GROUP/single/checks',
    start: press('Reset'),
  },
  'edit the threshold': form('threshold', 'PUT /service/threshold'),
  'edit metadata': form('metadata', 'PUT /service/metadata'),
  'edit the routing': form('routing', 'PUT /service/metadata'),
  'promote a canary': form('canary', 'PUT /service/canary'),
  'name a primary': form('name-primary', 'PUT /service/primary'),
  'reinstate a primary': {
    sends: 'DELETE /service/superseded',
    route: '#/services',
    async before(page) {
      // The page needs only the mark, for which real databases would have to fail over.
      await page.route('**/v1/service?*', async (route) => {
        const json: object = await (await route.fetch()).json()
        await route.fulfill({ json: { ...json, superseded: ['127.0.1.1:80'] } })
      })
      await page.evaluate(`location.hash = '${API}/routing'`)
    },
    start: press('Reinstate'),
  },
  'delete a service': { sends: 'DELETE /service', route: API, start: press('Delete service') },
  'drain an instance': {
    sends: 'POST /instance/drain',
    route: API,
    start: pressInRow('127.0.1.1:80', 'Drain'),
  },
  'undo a drain': undo({
    sends: 'DELETE /instance/drain',
    prepare: [['DELETE /cairn/v1/instance/drain?serviceName=api&ip=127.0.1.5&port=80&force=true']],
    route: API,
    before: pressInRow('127.0.1.5:80', 'Drain'),
  }),
  'return an instance': {
    sends: 'DELETE /instance/drain',
    route: API,
    start: pressInRow('127.0.1.2:80', 'Return to service'),
  },
  'return an instance of a drained host': {
    sends: 'DELETE /host/drain',
    route: API,
    start: pressInRow('127.0.1.4:80', 'Return to service'),
  },
  'take an instance offline': {
    sends: 'POST /instance/override',
    route: API,
    start: press('More actions for 127.0.1.1:80', 'Take offline'),
  },
  'remove an override': {
    sends: 'DELETE /instance/override',
    route: API,
    start: press('More actions for 127.0.1.3:80', 'Remove override'),
  },
  'remove an instance': {
    sends: 'DELETE /instance',
    route: API,
    start: press('More actions for 127.0.1.1:80', 'Remove now'),
  },
  'save weights': {
    sends: 'PUT /service/weights',
    route: API,
    before: (page) => page.getByLabel('Weight of 127.0.1.1:80').first().fill('3'),
    start: press('Save weights'),
  },
  'drain the selected services': {
    sends: 'POST /instance/drain',
    route: '#/services',
    start: inTurn((page) => page.getByLabel('Select single').check(), press('Drain')),
  },
  'drain a host': form('drain-host', 'POST /hosts/drain'),
  'return a host': {
    sends: 'DELETE /hosts/drain',
    route: '#/hosts/127.0.1.4',
    start: press('Return to service'),
  },
  'end a rule': {
    sends: 'DELETE /instance/override',
    route: '#/hosts/127.0.1.3',
    start: press('End'),
  },
}

const CONFIGS: Readonly<Record<string, WriteCase>> = {
  'publish a config': {
    sends: `POST ${CONFIG}`,
    route: '#/configs/G/plain',
    before: edit,
    start: press('Publish'),
  },
  'undo a publication': undo({
    sends: `POST ${CONFIG}`,
    prepare: [config('undone', 'a')],
    route: '#/configs/G/undone',
    before: inTurn(edit, press('Publish')),
  }),
  'edit details': form('config-details', 'PUT /config/details'),
  'start a gray release': form('start-gray', `POST ${CONFIG}`),
  'publish during a gray release': form('publish-during-gray', `POST ${CONFIG}`),
  'merge a gray release': form('promote-gray', 'POST /config/merge'),
  'promote a gray release': {
    sends: 'POST /config/promote',
    route: '#/configs/G/tagged',
    start: press('Publish to all'),
  },
  'stop a gray release': {
    sends: `DELETE ${CONFIG}`,
    route: '#/configs/G/tagged',
    start: press(/^Stop the gray release/),
  },
  'stop a beta': {
    sends: `DELETE ${CONFIG}/beta`,
    prepare: [config('beta', 'a')],
    route: '#/configs/G/beta',
    before: inTurn(
      edit,
      press('Gray release…'),
      (page) => page.getByLabel('Client IP addresses').fill('127.0.0.2'),
      press('Start gray release'),
      (page) => page.getByText('Gray release started').waitFor(),
    ),
    start: press(/^Stop the gray release/),
  },
  'delete a config': {
    sends: `DELETE ${CONFIG}`,
    route: '#/configs',
    start: press('More actions for plain', 'Delete'),
  },
  'undo a deletion': undo({
    sends: `POST ${CONFIG}`,
    prepare: [config('deleted', 'a')],
    route: '#/configs',
    before: inTurn(press('More actions for deleted', 'Delete'), confirm('Delete G/deleted?')),
  }),
  'delete the selected configs': form('delete-configs', `DELETE ${CONFIG}`),
  'import configs': {
    sends: `POST ${CONFIG}`,
    route: '#/configs/import',
    before: (page) => uploadArchive(page, { 'G/imported': 'a' }),
    start: press('Import 1 config into public'),
  },
  'clone a config': {
    sends: `POST ${CONFIG}`,
    route: '#/configs/compare?namespace=lab&from=public&config=G/plain',
    start: press('Clone to lab'),
  },
  'undo a clone': undo({
    sends: `POST ${CONFIG}`,
    prepare: [config('plain', 'other', { namespaceId: 'lab' })],
    route: '#/configs/compare?namespace=lab&from=public&config=G/plain',
    before: press('Clone to lab'),
  }),
}

const DNS: Readonly<Record<string, WriteCase>> = {
  'add a record': form('add-record', 'POST /record'),
  'edit a record': form('edit-record', 'PUT /record'),
  'delete a record': {
    sends: 'DELETE /record',
    prepare: [record('gone.lan', '10.0.1.1')],
    route: '#/records',
    start: press('Actions for gone.lan A', 'Delete'),
  },
  'delete the other names of an address': {
    sends: 'DELETE /records/address',
    prepare: [record('first.lan', '10.0.1.2'), record('second.lan', '10.0.1.2')],
    route: '#/records',
    before: inTurn(press('Actions for first.lan A', 'Delete'), confirm('first.lan A'), (page) =>
      page.getByRole('dialog', { name: 'other names' }).waitFor(),
    ),
    start: nothing,
    isOfferedOnce: true,
  },
  'move the other names of an address': {
    sends: 'PUT /records/address',
    prepare: [record('moved.lan', '10.0.1.3'), record('left.lan', '10.0.1.3')],
    route: '#/records',
    before: inTurn(
      press('Actions for moved.lan A', 'Edit'),
      (page) => page.locator('dialog textarea').fill('10.0.1.4'),
      press('Save'),
      (page) => page.getByRole('dialog', { name: 'other names' }).waitFor(),
    ),
    start: nothing,
    isOfferedOnce: true,
  },
  'import records': form('import-records', 'POST /records/import'),
  'add a key': form('add-zone-key', 'POST /zone/key'),
  'delete a zone': {
    sends: 'DELETE /zone',
    prepare: [zone('gone.example')],
    route: '#/records',
    start: press('Delete the zone gone.example'),
  },
  'delete a key': {
    sends: 'DELETE /zone/key',
    prepare: [
      zone('keyed.example'),
      ['POST /cairn/v1/zone/key', { name: 'old-key', zones: 'keyed.example' }],
    ],
    route: '#/records',
    start: press('Delete the key old-key'),
  },
  'flush the cache': form('flush-cache', 'DELETE /dns/cache'),
}

const ADMINISTRATION: Readonly<Record<string, WriteCase>> = {
  'create a namespace': form('new-namespace', `POST ${NAMESPACE}`),
  'rename a namespace': form('edit-namespace', `PUT ${NAMESPACE}`),
  'set the alias of a namespace': form('namespace-alias', 'PUT /namespace/alias'),
  'delete a namespace': form('delete-namespace', `DELETE ${NAMESPACE}`),
  'make a namespace strict': {
    sends: 'PUT /namespace/strict',
    route: '#/namespaces',
    start: (page) => page.getByRole('row', { name: 'lab' }).getByRole('checkbox').click(),
  },
  'create a user': form('new-user', 'POST /users'),
  'delete a user': { sends: 'DELETE /users', route: '#/people/job1', start: press('Delete user') },
  'reset a password': form('reset-password', 'PUT /users/password'),
  'change the own password': form('change-password', 'PUT /users/password'),
  'create an API key': form('new-key', 'POST /users/keys'),
  'revoke an API key': {
    sends: 'DELETE /users/keys',
    route: '#/people/job1',
    start: press('Revoke key ci'),
  },
  'grant a role': form('grant-role', 'POST /roles/users'),
  'revoke a role': {
    sends: 'DELETE /roles/users',
    route: '#/people/job1',
    start: press('Revoke reader@public'),
  },
  'undo the revocation of a role': undo({
    sends: 'POST /roles/users',
    prepare: [['POST /cairn/v1/roles/users', { username: 'job1', role: 'metrics' }]],
    route: '#/people/job1',
    before: press('Revoke metrics'),
  }),
  'add a permission': form('add-permission', 'POST /roles/rights'),
  'revoke a permission': {
    sends: 'DELETE /roles/rights',
    route: '#/people',
    start: press(/^Revoke: Read the DNS records/),
  },
  'disable authentication': form('authentication', 'POST /access/open'),
  'enable authentication': {
    sends: 'POST /access/close',
    prepare: [['POST /cairn/v1/access/open', { namespaceId: 'lab' }]],
    route: '#/people',
    start: press('Enable authentication…'),
  },
  'test a webhook': {
    sends: 'POST /webhooks/test',
    route: '#/integrations',
    start: press('Send a test message to team'),
  },
}

export const WRITE_CASES: Readonly<Record<string, WriteCase>> = {
  ...SERVICES_AND_HOSTS,
  ...CONFIGS,
  ...DNS,
  ...ADMINISTRATION,
}
