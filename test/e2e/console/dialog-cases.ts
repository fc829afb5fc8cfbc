import type { Locator, Page } from 'playwright-core'

// One case for each `FormDialog` of the console. console-dialogs.long.test.ts runs them in order.

export type User = 'ann' | 'bob'
/** Sends a request such as `GET /cairn/v1/users` as an administrator, and returns the body. */
export type Api = (
  request: string,
  body?: Readonly<Record<string, string>> | string,
) => Promise<string>

export interface DialogCase {
  readonly prepare?: readonly (readonly [request: string, form: Readonly<Record<string, string>>])[]
  readonly route: string
  readonly open: (page: Page, user: User) => Promise<unknown>
  readonly fill?: (dialog: Locator, user: User) => Promise<unknown>
  /** The message that Bob gets, who saves after Ann. Absent if the edits do not collide. */
  readonly message?: string
  /** Answers the message. If present, Bob then saves again. */
  readonly retry?: (dialog: Locator) => Promise<unknown>
  /** A request, and the texts that its response must contain in the end. */
  readonly stored?: readonly [request: string, ...texts: string[]]
  /** Set if submitting only leads to another page. */
  readonly isLocal?: true
  /** Set to check the layout and accessibility of Bob's dialog, with its message if it has one. */
  readonly isAudited?: true
}

export const PASSWORD = 'a-long-password'
/** A host with one instance of the service `orders`. */
export const HOST = '127.0.0.21'
const ORDERS = '#/services/DEFAULT_GROUP/orders'
const SERVICE = 'GET /cairn/v1/service?serviceName=orders'
const PUBLISH = 'POST /nacos/v3/admin/cs/config'
const NAMESPACE = 'POST /nacos/v3/admin/core/namespace'
const NAMESPACES = 'GET /nacos/v3/admin/core/namespace/list'
const CHANGED = 'somebody else changed this'
const JDBC =
  'url: jdbc:mysql://prod-db.nacos:3306/settlement?useUnicode=true&serverTimezone=UTC&ssl='

const again = async (): Promise<void> => {}
const config = (dataId: string, content: string, more = {}) =>
  [PUBLISH, { groupName: 'G', dataId, content, type: 'yaml', ...more }] as const
const namespace = (id: string) => [NAMESPACE, { namespaceId: id, namespaceName: id }] as const
const configAt = (dataId: string): string => `GET /cairn/v1/config?groupName=G&dataId=${dataId}`

/** Returns a function that clicks the buttons with these names in turn. */
function press(...names: readonly string[]): (page: Page) => Promise<void> {
  return async (page) => {
    for (const name of names) await page.getByRole('button', { name, exact: true }).first().click()
  }
}

/** Returns a function that fills in fields by label. `USER` in a value is the user's name. */
function type(ann: Readonly<Record<string, string>>, bob = ann): NonNullable<DialogCase['fill']> {
  return async (dialog, user) => {
    for (const [label, value] of Object.entries(user === 'ann' ? ann : bob)) {
      await dialog.getByLabel(label, { exact: true }).fill(value.replace('USER', user))
    }
  }
}

function editThen(button: string): DialogCase['open'] {
  return async (page, user) => {
    await page.locator('.cm-content').click()
    await page.keyboard.press('Control+a')
    await page.keyboard.insertText(`by: ${user}`)
    await press('Review 1 change', button)(page)
  }
}

function selectThen(button: string): DialogCase['open'] {
  return async (page, user) => {
    await page.getByLabel(`Select ${user}.yaml`).check()
    await press(button)(page)
  }
}

export const DIALOG_CASES: Readonly<Record<string, DialogCase>> = {
  'new-service': {
    route: '#/services',
    open: press('Create service'),
    fill: type({ 'Service name': 'billing' }),
    message: 'already exists',
  },
  'add-instance': {
    prepare: [['POST /nacos/v3/admin/ns/service', { serviceName: 'fixed' }]],
    route: '#/services/DEFAULT_GROUP/fixed',
    open: press('Add instance'),
    fill: type(
      { 'IP address or host name': '127.0.0.22', Port: '1', Weight: '7' },
      { 'IP address or host name': '127.0.0.22', Port: '1' },
    ),
    message: '127.0.0.22:1 is already registered',
    stored: ['GET /cairn/v1/service?serviceName=fixed', '"weight":7'],
  },
  check: {
    prepare: [['PUT /cairn/v1/service/check', { serviceName: 'web', check: '{"type":"http"}' }]],
    route: '#/services/DEFAULT_GROUP/web/checks',
    open: press('Edit check'),
    fill: type({ Path: '/ann' }, { Interval: '9s' }),
    message: '→ /ann',
    retry: again,
    stored: ['GET /cairn/v1/service/checks?serviceName=web', '"/ann"', '"9s"'],
    isAudited: true,
  },
  threshold: {
    route: ORDERS,
    open: press('Edit protect threshold'),
    fill: type({ 'Protect threshold (0 to 1)': '0.1' }, { 'Protect threshold (0 to 1)': '0.2' }),
    message: 'your value replaces theirs',
    stored: [SERVICE, '"protectThreshold":0.1'],
  },
  metadata: {
    route: ORDERS,
    open: press('Edit'),
    fill: type({ 'Key 1': 'USER', 'Value 1': 'x' }),
    message: CHANGED,
    retry: again,
    stored: [SERVICE, '"ann":"x"', '"bob":"x"'],
  },
  routing: {
    route: `${ORDERS}/routing`,
    open: press('Edit routing'),
    fill: type({ 'Name 1': 'USER-orders', 'Route of name 1': '*' }),
    message: CHANGED,
    retry: again,
    stored: [SERVICE, 'ann-orders', 'bob-orders'],
  },
  'add-record': {
    // Without the wildcard, the record would hide an upstream answer, about which the form asks.
    prepare: [['POST /cairn/v1/record', { name: '*.dev.lan', values: '10.0.0.99' }]],
    route: '#/records',
    open: press('Add record'),
    fill: type({ Name: 'git.dev.lan', Value: 'USER.lan' }),
    message: 'second CNAME',
    stored: ['GET /cairn/v1/records?name=git.dev.lan', '["ann.lan."]'],
    isAudited: true,
  },
  'edit-record': {
    prepare: [['POST /cairn/v1/record', { name: 'nas.lan', values: '10.0.0.5' }]],
    route: '#/records',
    open: press('Actions for nas.lan A', 'Edit'),
    fill: (dialog, user) =>
      dialog
        .locator(user === 'ann' ? 'textarea' : '[name=ttl]')
        .fill(user === 'ann' ? '10.0.0.6' : '300'),
    message: '10.0.0.5 → 10.0.0.6',
    retry: again,
    stored: ['GET /cairn/v1/records?name=nas.lan', '["10.0.0.6"]', '"ttl":300'],
    isAudited: true,
  },
  'import-records': {
    route: '#/records',
    open: press('Import'),
    async fill(dialog, user) {
      await dialog.locator('textarea').fill(`10.0.0.${user === 'ann' ? 7 : 8} printer`)
      await dialog.getByRole('button', { name: 'Preview' }).click()
      await dialog.getByText('1 record set to add').waitFor()
    },
    message: 'Check the new preview',
    stored: ['GET /cairn/v1/records?name=printer', '["10.0.0.7"]'],
    isAudited: true,
  },
  'add-zone-key': {
    prepare: [['POST /cairn/v1/zone', { name: 'keys.example', accept: 'keys.example' }]],
    route: '#/records',
    open: press('Add key'),
    fill: type({ 'Key name': 'dhcp', 'Only these names (optional)': 'USER.keys.example' }),
    message: 'keeps its secret',
    stored: ['GET /cairn/v1/zone/keys', '["ann.keys.example"]'],
    isAudited: true,
  },
  'drain-host': {
    route: `#/hosts/${HOST}`,
    open: press('Drain host'),
    fill: (dialog, user) => dialog.getByLabel('Keep the host drained').setChecked(user === 'bob'),
    stored: [`GET /cairn/v1/host?ip=${HOST}`, '"host-drain"', '"isKeptOffline":true'],
    isAudited: true,
  },
  'name-primary': {
    route: '#/overview',
    async open(page, user) {
      await page.getByRole('link', { name: /^Details ?: db$/ }).click()
      await page
        .getByRole('button', { name: /^Make primary: / })
        .nth(user === 'ann' ? 0 : 1)
        .click()
    },
    message: 'ann has meanwhile made',
    stored: ['GET /cairn/v1/service/primary?serviceName=db', '"confirmed"', '"namedBy":"ann"'],
    isAudited: true,
  },
  'new-config': {
    route: '#/configs',
    open: press('New config'),
    fill: type({ 'Data ID': 'USER.txt' }),
  },
  'clone-configs': {
    prepare: [config('ann.yaml', 'a: 1'), config('bob.yaml', 'a: 1')],
    route: '#/configs',
    open: selectThen('Clone…'),
    fill: type({ 'Data ID': 'copy-USER.yaml' }),
    isLocal: true,
  },
  'config-details': {
    prepare: [config('about.yaml', 'b: 1')],
    route: '#/configs/G/about.yaml/about',
    open: press('Edit details'),
    fill: type({ Description: 'by ann' }, { Application: 'by bob' }),
    message: 'Description: none → by ann',
    retry: again,
    stored: [configAt('about.yaml'), 'by ann', 'by bob'],
  },
  'delete-configs': {
    prepare: [config('ann.yaml', 'a: 1'), config('bob.yaml', 'a: 1')],
    route: '#/configs',
    open: selectThen('Delete…'),
    fill: type({ 'Type 1 to confirm': '1' }),
    stored: ['GET /cairn/v1/configs?text=a:', '"count":0'],
  },
  'start-gray': {
    prepare: [config('start.yaml', 'by: nobody')],
    route: '#/configs/G/start.yaml',
    open: editThen('Gray release…'),
    fill: type({ 'Client IP addresses, comma-separated': '127.0.0.2' }),
    message: CHANGED,
    stored: [configAt('start.yaml'), 'by: ann'],
  },
  'publish-during-gray': {
    prepare: [
      config('during.yaml', 'by: nobody'),
      config('during.yaml', 'by: gray', { tag: 'blue' }),
    ],
    route: '#/configs/G/during.yaml',
    open: editThen('Publish'),
    message: 'Resolve conflicts',
    stored: [configAt('during.yaml'), 'by: ann'],
  },
  'promote-gray': {
    // Ann merges the release `blue` with a later fix. Bob's release `red` then conflicts with hers.
    prepare: [
      config('pool.yaml', `timeout: 2000\nsize: 5\n${JDBC}off\n`),
      config('pool.yaml', `timeout: 2000\nsize: 5\n${JDBC}blue\n`, { tag: 'blue' }),
      config('pool.yaml', `timeout: 2000\nsize: 5\n${JDBC}red\n`, { tag: 'red' }),
      config('pool.yaml', `timeout: 20000\nsize: 5\n${JDBC}off\n`),
    ],
    route: '#/configs/G/pool.yaml',
    open: (page, user) =>
      page
        .getByRole('button', { name: 'Publish to all' })
        .nth(user === 'ann' ? 0 : 1)
        .click(),
    fill: (dialog) => dialog.getByText('Its changes are merged').waitFor(),
    message: 'the config has just changed',
    retry: (dialog) => dialog.getByRole('radio', { name: 'Gray release' }).check(),
    stored: [configAt('pool.yaml'), 'timeout: 20000', 'ssl=red', '"tagged":[]'],
    isAudited: true,
  },
  'flush-cache': {
    route: '#/dns',
    open: press('Flush cache'),
    fill: type({ 'Domain (empty for all names)': 'USER.example' }),
    isAudited: true,
  },
  'new-namespace': {
    route: '#/namespaces',
    open: press('New namespace'),
    fill: type({ Name: 'of-USER', ID: 'team' }),
    message: 'already exist',
    stored: [NAMESPACES, 'of-ann'],
  },
  'edit-namespace': {
    prepare: [namespace('old')],
    route: '#/namespaces',
    open: press('More actions for old', 'Edit'),
    fill: type({ Name: 'renamed' }, { Description: 'by bob' }),
    message: 'Name: old → renamed',
    retry: again,
    stored: [NAMESPACES, '"renamed"', 'by bob'],
  },
  canary: {
    prepare: [
      [
        'PUT /cairn/v1/service/definition',
        {
          serviceName: 'shop',
          definition: JSON.stringify({
            instances: ['127.0.0.31:1', { address: '127.0.0.32:1', metadata: { v: '2' } }],
            check: { type: 'none' },
            split: { 'v=2': 5 },
          }),
        },
      ],
    ],
    route: '#/services/DEFAULT_GROUP/shop',
    open: (page, user) => press(user === 'ann' ? 'Promote' : 'Roll back')(page),
    message: 'v=2:5 → v=2:100',
    retry: again,
    stored: ['GET /cairn/v1/service?serviceName=shop', '"v=2:0"'],
    isAudited: true,
  },
  'namespace-alias': {
    prepare: [namespace('aliased')],
    route: '#/namespaces',
    open: press('More actions for aliased', 'Set DNS alias'),
    fill: type({ 'DNS alias': 'by-USER' }),
    message: 'DNS alias: none → by-ann',
    stored: ['GET /cairn/v1/me', '"dnsAlias":"by-ann"'],
    isAudited: true,
  },
  'delete-namespace': {
    prepare: [namespace('spare')],
    route: '#/namespaces',
    open: press('More actions for spare', 'Delete'),
    fill: type({ 'Type spare to confirm': 'spare' }),
    message: 'Namespace spare deleted',
  },
  'new-user': {
    route: '#/people',
    open: press('New user'),
    fill: type({ Username: 'app' }),
    message: 'user app already exists',
  },
  'grant-role': {
    prepare: [namespace('prod')],
    route: '#/people/ops?namespace=prod',
    open: press('Grant role'),
    fill: (dialog, user) =>
      dialog.locator('[name=kind]').selectOption(user === 'ann' ? 'reader' : 'writer'),
    stored: ['GET /cairn/v1/users', 'reader@prod', 'writer@prod'],
  },
  'add-permission': {
    prepare: [namespace('dev')],
    route: '#/people?namespace=dev',
    open: press('Add permission'),
    fill: type({ Role: 'team', Group: 'USER' }),
    stored: ['GET /cairn/v1/roles', 'dev:ann:', 'dev:bob:'],
  },
  'new-key': {
    route: '#/people/ops',
    open: press('New API key'),
    fill: type({ Description: 'of USER' }),
    stored: ['GET /cairn/v1/users', 'of ann', 'of bob'],
  },
  'reset-password': {
    prepare: [['POST /cairn/v1/users', { username: 'job' }]],
    route: '#/people/job',
    open: press('Reset password'),
    fill: type({ Password: 'password-of-USER' }),
    message: 'somebody else has just set this password',
    stored: ['POST /login?username=job&password=password-of-ann', '"name":"job"'],
  },
  authentication: {
    prepare: [namespace('ann'), namespace('bob')],
    route: '#/people',
    open: press('Disable authentication…'),
    fill: (dialog, user) => dialog.getByLabel('Scope').selectOption(user),
    message: 'Authentication disabled for bob',
  },
  // This case is the last, because it changes the passwords.
  'change-password': {
    route: '#/overview',
    open: (page, user) => press(`${user}: account`, 'Change password')(page),
    fill: type({
      'Current password': PASSWORD,
      'New password': 'new-one-of-USER',
      'Repeat password': 'new-one-of-USER',
    }),
    stored: ['POST /login?username=bob&password=new-one-of-bob', '"name":"bob"'],
  },
}
