/** Sends an administrator's request such as `GET /path`. A string is sent as the JSON body. */
export type Send = (
  request: string,
  params?: Params | string,
  headers?: Params,
) => Promise<{ readonly status: number; readonly text: string }>

type Params = Readonly<Record<string, string>>
export type Action = readonly [request: string, params: Params | string, headers?: Params]

export const PASSWORD = 'a long password'

/** The life of a namespace, services, a config, a user, a role and a webhook, all called `name`. */
export interface Life {
  readonly creation: readonly Action[]
  /** Any subset of these groups can run, in this order. */
  readonly changes: readonly (readonly Action[])[]
  readonly deletion: readonly Action[]
}

/** Returns what an operator does to the subjects called `name`. Their instances are at `ip`. */
export function describeLife(name: string, ip: string, webhookUrl: string): Life {
  const space = { namespaceId: name }
  const service = { ...space, serviceName: name }
  const fixed = { ...service, ip, port: '1', ephemeral: 'false' }
  const beating = { ...service, ip, port: '2', ephemeral: 'true' }
  const restarting = { ...beating, port: '4' }
  const applied = { ...space, serviceName: `${name}-db`, owner: name }
  const config = { ...space, groupName: 'G', dataId: name }
  const user = { username: name }
  const publish = (more: Params, headers: Params = {}): Action => [
    'POST /nacos/v3/admin/cs/config',
    { ...config, content: name, ...more },
    headers,
  ]
  const setMetadata = (from: object, to: object): Action => [
    'PUT /cairn/v1/service/metadata',
    JSON.stringify({ ...service, from, to }),
  ]
  const extraName = { 'dns.name.next': 'version=v2' }
  const database = { instances: [`${ip}:3`], route: 'role=primary', check: { type: 'redis' } }
  return {
    creation: [
      ['POST /nacos/v3/admin/core/namespace', { ...space, namespaceName: name }],
      ['POST /cairn/v1/users', { ...user, password: PASSWORD }],
      ['POST /nacos/v1/ns/service', service],
      ['POST /nacos/v1/ns/instance', { ...fixed, metadata: '{"version":"v1"}' }],
      ['POST /nacos/v1/ns/instance', { ...beating, metadata: '{"version":"v2"}' }],
      ['PUT /cairn/v1/service/definition', { ...applied, definition: JSON.stringify(database) }],
      ['PUT /cairn/v1/webhooks', JSON.stringify({ name, url: webhookUrl, namespaces: [name] })],
      publish({}),
    ],
    changes: [
      [['POST /cairn/v1/access/open', space]],
      [['PUT /cairn/v1/namespace/alias', { ...space, alias: `${name}-alias` }]],
      [['PUT /cairn/v1/namespace/strict', { ...space, value: 'true' }]],
      [['POST /nacos/v1/cs/capacity', { tenant: name, quota: '5' }]],
      [
        ['POST /cairn/v1/roles/rights', { role: name, resource: `${name}:*:*`, action: 'r' }],
        ['POST /cairn/v1/roles/users', { ...user, role: name }],
      ],
      [['POST /cairn/v1/roles/users', { ...user, role: 'admin' }]],
      [['POST /cairn/v1/users/keys', { ...user, days: '1' }]],
      [['POST /nacos/v1/auth/login', { ...user, password: PASSWORD }]],
      [['PUT /cairn/v1/users/password', { ...user, newPassword: `${PASSWORD}!` }]],
      [
        setMetadata({}, { ...extraName, 'dns.split': 'version=v2:10' }),
        ['PUT /cairn/v1/service/canary', { ...service, decision: 'rollback' }],
      ],
      [['PUT /cairn/v1/service/threshold', { ...service, protectThreshold: '0.5' }]],
      [['PUT /cairn/v1/service/check', { ...service, check: '{"type":"http"}' }]],
      [['POST /cairn/v1/service/check/test', { ...service, check: '{"type":"tcp"}' }]],
      [['PUT /cairn/v1/service/primary', { ...applied, ip, port: '3', force: 'true' }]],
      [['PUT /nacos/v1/ns/instance', { ...fixed, weight: '7' }]],
      [['POST /cairn/v1/instance/override', { ...beating, weight: '3', scope: 'address' }]],
      [['POST /cairn/v1/instance/drain', { ...fixed, owner: name }]],
      [['POST /cairn/v1/instance/drain', { ...applied, ip, port: '3', nacos: 'true' }]],
      [
        ['POST /cairn/v1/instance/drain', { ...beating, nacos: 'true' }],
        ['DELETE /cairn/v1/instance/drain', beating],
      ],
      [
        ['POST /nacos/v1/ns/instance', restarting],
        ['POST /cairn/v1/hosts/drain', { ip, keep: 'true' }],
        ['DELETE /nacos/v1/ns/instance', restarting],
        ['DELETE /cairn/v1/host/drain', restarting],
      ],
      [
        ['POST /cairn/v1/hosts/drain', { ip, keep: 'true' }],
        ['DELETE /cairn/v1/hosts/drain', { ip }],
      ],
      [['POST /cairn/v1/webhooks/test', { name }]],
      [
        [
          'PUT /cairn/v1/config/details',
          { ...config, desc: name, configTags: name, appName: name },
        ],
      ],
      [publish({ encryptedDataKey: 'key' }), publish({ content: 'plain', force: 'true' })],
      [publish({ tag: name }), ['POST /cairn/v1/config/promote', { ...config, tag: name }]],
      [publish({ tag: name }), ['DELETE /nacos/v3/admin/cs/config', { ...config, tag: name }]],
      [
        publish({}, { betaIps: ip }),
        ['POST /cairn/v1/config/promote', { ...config, beta: 'true' }],
      ],
      [publish({}, { betaIps: ip }), ['DELETE /nacos/v3/admin/cs/config/beta', config]],
    ],
    deletion: [
      ['DELETE /nacos/v1/ns/instance', fixed],
      ['DELETE /nacos/v1/ns/instance', beating],
      ['DELETE /nacos/v1/ns/service', service],
      ['DELETE /cairn/v1/service/definition', applied],
      ['DELETE /nacos/v3/admin/cs/config', config],
      ['DELETE /cairn/v1/webhooks', { name }],
      ['DELETE /cairn/v1/users', user],
      ['DELETE /nacos/v1/auth/roles', { role: name }],
      ['DELETE /nacos/v3/admin/core/namespace', space],
    ],
  }
}

/** The actions follow each other without regard to the names that they take down. */
function withAccepted(request: string, params: Action[1]): Action[1] {
  const isGuarded = request.includes('/cairn/v1/') && typeof params !== 'string'
  return isGuarded ? { ...params, acceptAll: 'true' } : params
}

/** Sends the actions in order, and rejects if one fails. */
export async function perform(send: Send, actions: readonly Action[]): Promise<void> {
  for (const [request, params, headers] of actions) {
    const { status, text } = await send(request, withAccepted(request, params), headers)
    if (status !== 200) throw new Error(`${request} ${JSON.stringify(params)}: ${status} ${text}`)
  }
}

/** Enables authentication and adds a webhook for all events. */
export function describeSetup(webhookUrl: string): readonly Action[] {
  return [
    ['POST /cairn/v1/users', { username: 'ops', password: PASSWORD, role: 'admin' }],
    ['POST /cairn/v1/access/close', {}],
    ['PUT /cairn/v1/webhooks', JSON.stringify({ name: 'all', url: webhookUrl })],
  ]
}
