/** The random changes of the judge. Each can go through its route, and most through a command. */
import type { InstanceJson, ServiceResponse } from '../../../src/api/services.ts'
import { HOST_LABEL } from '../../../src/core/registry/rules/rule.ts'
import { formatAddress } from '../../../src/kernel/address.ts'

type Form = Readonly<Record<string, unknown>>
export type Request = readonly [route: string, form: Form]

/**
 * What the arguments of a change ask for, if the guard makes an exception for that. To maintain an
 * instance is to disable or delete it.
 */
export type Purpose = 'deletion' | 'maintain instance' | 'drain instance' | 'drain host' | 'way out'

export interface Change {
  readonly form: Form
  readonly purpose?: Purpose | undefined
  /** The purpose of the command, if it is not that of the route. */
  readonly commandPurpose?: Purpose | undefined
  /**
   * The request that previews the change. By default, that is a dry run of the same route.
   * A release has `none`, because only its response knows which instances have passed.
   */
  readonly preview?: Request | 'none'
  /** The equivalent command, which may read `file` under the name `input.toml` or `input`. */
  readonly argv?: readonly string[]
  readonly file?: string
}

/** The names of one round, and what a person would see before changing them. */
export interface Scene {
  readonly id: string
  readonly services: ReadonlyMap<string, ServiceResponse>
  readonly pick: <Item>(items: readonly Item[]) => Item
}

/**
 * Health is frozen. Cairn checks only the cluster `dead`, whose instance stays pending. Instances
 * that can outlive their service's checks have port 0, which is never checked.
 */
const DEAD = { ip: '127.0.0.9', port: 1, cluster: 'dead' }
const CHECKS = { check: { type: 'none' }, clusters: { dead: { check: { type: 'tcp' } } } }
export const VERSIONS: Readonly<Record<string, string>> = {
  '127.0.0.2': 'v1',
  '127.0.0.3': 'v1',
  '127.0.0.4': 'v2',
  '::1': 'v1',
  [DEAD.ip]: 'v2',
}
/** The last octet of the address of a domain's wildcard, which no other record has. */
export const WILDCARD_OCTET = 9
/** A service that only the clients of one view can resolve. */
export const SECRET = { namespaceId: 'hidden', serviceName: 'secret', ip: '127.0.0.7', port: 0 }
/** The target of every ALIAS. It always has an IPv4 address, for every client. */
export const ANCHOR = { serviceName: 'anchor', ip: '127.0.0.6', port: 0 }
const HOSTS = Object.keys(VERSIONS)
const ROUTES = ['', 'version=v1', 'version=v2', 'version=v2;version=v1']
const SPLITS = ['', 'version=v2:0', 'version=v2:10', 'version=v2:100']
const POLICIES = { route: ROUTES, split: SPLITS, locality: ['', 'only'] }
/** `link` has one instance with a host name, and nobody asks for `quiet`. */
export const SERVICES: readonly string[] = ['api', 'web', 'link', 'quiet']

export function serviceName(id: string, label: string): string {
  return `${label}.default.${id}.nacos`
}

/** Returns the stored names that clients ask for. The upstream server also has `www`. */
export function recordNames(id: string): readonly string[] {
  return ['a', 'b', 'c', 'd.sub', '*.apps', 'www'].map((label) => `${label}.${id}.example`)
}

/** Returns the only name that gets an ALIAS, with or without static addresses for secondaries. */
export function aliasName(id: string): string {
  return `shop.${id}.example`
}

function pickTarget({ id, pick }: Scene): string {
  return pick([
    ...['api', 'api', 'web', 'link', 'extra'].map((label) => serviceName(id, label)),
    `_all.WEB.default_group.${id}.nacos`,
    `api.default.${id}-alias.nacos`,
    serviceName(SECRET.namespaceId, SECRET.serviceName),
    ...['a', 'b', 'c', 'd.sub', 'x.apps'].map((label) => `${label}.${id}.example`),
    `${pick(['www', 'typo'])}.elsewhere.example`,
  ])
}

function pickAddress({ id, pick }: Scene, octets: readonly number[] = [1, 2]): string {
  const round = Number(id.slice(1))
  return `10.${round >> 8}.${round & 255}.${pick(octets)}`
}

function pickRecord(scene: Scene): Record<'name' | 'type' | 'values', string> {
  const name = scene.pick(recordNames(scene.id))
  const [type = '', values = ''] = scene.pick([
    ...Array.from({ length: 2 }, () => ['A', pickAddress(scene)]),
    ...Array.from({ length: 4 }, () => ['CNAME', pickTarget(scene)]),
    ['AAAA', '2001:db8::1'],
    ['TXT', 'text'],
  ])
  return { name, type, values }
}

function putRecord(verb: string): (scene: Scene) => Change {
  return (scene) => {
    const form = scene.pick([
      ...Array.from({ length: 8 }, () => pickRecord(scene)),
      { name: aliasName(scene.id), type: 'ALIAS', values: `${ANCHOR.serviceName}.nacos` },
      { name: aliasName(scene.id), type: 'A', values: pickAddress(scene) },
      { name: `sub.${scene.id}.example`, type: 'NS', values: 'ns.elsewhere.example' },
      { name: `quiet.${scene.id}.example`, type: 'A', values: pickAddress(scene) },
      { name: `*.${scene.id}.example`, type: 'A', values: pickAddress(scene, [WILDCARD_OCTET]) },
    ])
    return { form, argv: ['record', verb, form.name, form.type, form.values] }
  }
}

function onService(
  build: (
    service: ServiceResponse,
    scene: Scene,
  ) => Omit<Change, 'preview'> & { readonly impact: Form },
  names: readonly string[] = ['api', 'web'],
): (scene: Scene) => Change | undefined {
  return (scene) => {
    const name = scene.pick(names)
    const service = scene.services.get(name)
    if (service === undefined) return undefined
    const scope = { namespaceId: scene.id, serviceName: name }
    const { form, impact, argv, ...purposes } = build(service, scene)
    return {
      ...purposes,
      form: { ...scope, ...form },
      preview: ['POST /service/impact', { ...scope, ...impact }],
      ...(argv && { argv: [...argv.toSpliced(2, 0, name), '-n', scene.id] }),
    }
  }
}

function onInstance(
  build: (
    scene: Scene,
    instance: Pick<InstanceJson, 'ip' | 'port' | 'cluster' | 'weight'>,
  ) => { edit: Form; form?: Form; words?: readonly string[]; purpose?: Purpose },
): (scene: Scene) => Change | undefined {
  return onService(
    ({ instances }, scene) => {
      const instance = instances.length === 0 ? { ...DEAD, weight: 1 } : scene.pick(instances)
      const { ip, port, cluster } = instance
      const { edit, form, words, purpose = 'maintain instance' } = build(scene, instance)
      const target = [formatAddress(ip, port), `--cluster=${cluster}`]
      return {
        purpose,
        form: { ip, port, clusterName: cluster, ephemeral: false, ...form },
        impact: { instances: [{ ip, port, cluster, ...edit }] },
        ...(words && { argv: ['instance', ...words.toSpliced(1, 0, ...target)] }),
      }
    },
    ['api', 'api', 'web', 'link'],
  )
}

function pickDefinition(scene: Scene, name: string, hasExtra: boolean): Form {
  const { id, pick } = scene
  if (name === 'quiet') return { ...CHECKS, instances: ['127.0.0.8:80'] }
  if (name === 'link') {
    const secret = serviceName(SECRET.namespaceId, SECRET.serviceName)
    const host = pick([`a.${id}.example`, serviceName(id, 'api'), secret, 'localhost'])
    return { ...CHECKS, instances: [`${host}:80`] }
  }
  const instances = HOSTS.filter(() => pick([true, true, false])).map((ip) => {
    return {
      address: formatAddress(ip, ip === DEAD.ip ? DEAD.port : 80),
      cluster: ip === DEAD.ip ? DEAD.cluster : pick(['east', 'west']),
      metadata: { version: VERSIONS[ip] },
    }
  })
  const route = pick([undefined, undefined, ...ROUTES.slice(1)])?.split(';')
  const split = pick([undefined, { 'version=v2': pick([0, 10, 100]) }])
  const names = { extra: (pick(ROUTES) || '*').split(';') }
  return {
    ...CHECKS,
    instances,
    ...(route && { route }),
    ...(split && { split }),
    ...(hasExtra && { names }),
    ...pick([{}, { locality: 'only' }]),
  }
}

function toToml(value: unknown): string {
  return JSON.stringify(value).replaceAll('":', '" = ')
}

function define(scene: Scene, name: string, definition?: Form): Change {
  const options = { owner: scene.id, prune: true, force: true, timeout: 0 }
  const service = {
    namespaceId: scene.id,
    serviceName: name,
    definition: definition && JSON.stringify(definition),
  }
  return { form: { ...service, ...options }, preview: 'none' }
}

function onHost(verb: string): (scene: Scene) => Change {
  return ({ pick }) => {
    const ip = pick(HOSTS)
    const preview = ['POST /host/impact', { ip, undrain: verb === 'undrain' }] as const
    const purpose = verb === 'undrain' ? 'way out' : 'drain host'
    return { form: { ip }, purpose, preview, argv: ['host', verb, ip] }
  }
}

export const CHANGES: Readonly<Record<string, (scene: Scene) => Change | undefined>> = {
  'PUT /definitions'(scene) {
    const { id, pick } = scene
    const holder = pick(['api', 'web', 'none'])
    const listed = SERVICES.filter(() => pick([true, true, true, false]))
    const definitions = new Map(listed.map((it) => [it, pickDefinition(scene, it, it === holder)]))
    const tables = Array.from(definitions, ([name, it]) => `${name} = ${toToml(it)}\n`)
    const services = Array.from(new Set([...listed, ...scene.services.keys()]), (name) => {
      return { namespaceId: id, serviceName: name, definition: definitions.get(name), prune: true }
    })
    return {
      form: { services, owner: id, force: true, timeout: 0 },
      preview: 'none',
      argv: ['apply', 'input.toml', '--owner', id, '--prune', '--force'],
      file: `namespace = "${id}"\n[service]\n${tables.join('')}`,
    }
  },
  'PUT /service/definition'(scene) {
    const name = scene.pick(SERVICES)
    const hasExtra = ['api', 'web'].includes(name) && scene.pick([true, false, false])
    return define(scene, name, pickDefinition(scene, name, hasExtra))
  },
  'DELETE /service/definition': (scene) => define(scene, scene.pick(SERVICES)),
  'POST /record': putRecord('add'),
  'PUT /record': putRecord('set'),
  'DELETE /record'({ id, pick }) {
    const name = pick([
      ...recordNames(id),
      aliasName(id),
      ...['sub', 'quiet', '*'].map((it) => `${it}.${id}.example`),
    ])
    const type = pick(['', '', 'A', 'AAAA'])
    const argv = ['record', 'delete', name, ...(type ? [type] : [])]
    return { form: { name, type }, purpose: 'deletion', argv }
  },
  'PUT /records/address'(scene) {
    const [address, to] = [pickAddress(scene), pickAddress(scene)]
    return { form: { address, to }, argv: ['record', 'move', address, to] }
  },
  'DELETE /records/address'(scene) {
    const address = pickAddress(scene)
    return { form: { address }, purpose: 'deletion', argv: ['record', 'delete', address] }
  },
  'POST /records/import'(scene) {
    const { id, pick } = scene
    const records = new Map(
      Array.from({ length: 5 }, () => pickRecord(scene)).map((it) => [it.name, it]),
    )
    const lines = Array.from(records.values(), ({ name, type, values }) => {
      return `${name}. 60 IN ${type} ${values}${type === 'CNAME' ? '.' : ''}\n`
    })
    const zone =
      `${id}.example. 60 IN SOA ns1.nacos. admin.example. 1 60 60 60 60\n` +
      ['', 'sub.'].map((label) => `${label}${id}.example. 60 IN NS ns1.nacos.\n`).join('')
    const alias = `${aliasName(id)}. 60 IN ALIAS ${ANCHOR.serviceName}.nacos.\n`
    const address = `${aliasName(id)}. 60 IN A ${pickAddress(scene)}\n`
    const file = pick(['', '', '', zone]) + lines.join('') + pick(['', alias, alias + address])
    const argv = ['record', 'import', 'input', '--owner', id, '--prune', '--force']
    return { form: { content: file, owner: id, prune: true, force: true }, argv, file }
  },
  'POST /zone': ({ id }) => ({
    form: { name: `${id}.example` },
    argv: ['zone', 'add', `${id}.example`],
  }),
  'PUT /zone'({ id, pick }) {
    const [name, ns] = [`${id}.example`, pick(['auto', 'ns.elsewhere.example'])]
    return { form: { name, ns }, argv: ['zone', 'set', name, '--ns', ns] }
  },
  'DELETE /zone'({ id, pick }) {
    const [name, keepRecords] = [`${id}.example`, pick([true, false])]
    return {
      form: { name, keepRecords },
      argv: ['zone', 'delete', name, `--keep-records=${keepRecords}`],
    }
  },
  'PUT /namespace/alias'({ id, pick }) {
    const form = { namespaceId: id, alias: pick(['', `${id}-alias`]) }
    const argv = ['namespace', 'set', id, `--alias=${form.alias}`]
    return { form, preview: ['POST /namespace/impact', form], argv }
  },
  'PUT /service/metadata': onService(({ metadata: from }, { pick }) => {
    const [key, values] = pick(Object.entries(POLICIES))
    const value = pick(values)
    const to = { ...from, [`dns.${key}`]: value || undefined }
    return {
      form: { from, to },
      impact: { metadata: to },
    }
  }),
  'PUT /service/policy': onService(({ metadata }, { pick }) => {
    const [key, values] = pick(Object.entries(POLICIES))
    const value = pick(values)
    return {
      form: { metadata: { [`dns.${key}`]: value } },
      impact: { metadata: { ...metadata, [`dns.${key}`]: value || undefined } },
      argv: ['service', 'set', `${key}=${value}`],
    }
  }),
  'PUT /service/canary': onService((_, { pick }) => {
    const form = { decision: pick(['promote', 'rollback', 'finish']) }
    const purpose = form.decision === 'rollback' ? 'way out' : undefined
    return { form, purpose, impact: form, argv: ['canary', form.decision] }
  }),
  'PUT /service/threshold': onService((_, { pick }) => {
    const value = pick([0, 0.5])
    return {
      form: { protectThreshold: value },
      impact: {},
      argv: ['service', 'set', `protect_threshold=${value}`],
    }
  }),
  'PUT /service/check': onService(() => {
    const form = { check: { type: 'http' }, clusterName: 'spare' }
    return { form, impact: form, argv: ['service', 'set', 'check=http', '--cluster=spare'] }
  }),
  'DELETE /service/check': onService(() => {
    const form = { clusterName: 'spare' }
    return {
      form,
      impact: { ...form, check: null },
      argv: ['service', 'set', 'check=', '--cluster=spare'],
    }
  }),
  'DELETE /service': onService(() => {
    return { form: {}, purpose: 'deletion', impact: { remove: true }, argv: ['service', 'delete'] }
  }, SERVICES),
  'PUT /instance': onService((_, { pick }) => {
    const ip = pick(HOSTS.slice(0, -1))
    const form = { ip, port: 0, weight: pick([0, 1, 1]), metadata: { version: VERSIONS[ip] } }
    const flags = [`--weight=${form.weight}`, `--metadata=version=${VERSIONS[ip]}`]
    const argv = [
      ...pick([
        ['instance', 'add'],
        ['register', '--persistent'],
      ]),
      formatAddress(ip, 0),
      ...flags,
    ]
    const impact = { instances: [{ ...form, register: true }] }
    const commandPurpose = argv[0] === 'register' ? 'way out' : undefined
    return { form, purpose: 'maintain instance', commandPurpose, impact, argv }
  }),
  'PUT /service/weights': onInstance(({ pick }, { ip, port, cluster, weight: from }) => {
    const to = pick([0, 1])
    return {
      edit: { weight: to },
      form: { weights: [{ ip, port, cluster, from, to }] },
      words: ['set', `--weight=${to}`],
    }
  }),
  'POST /instance/override': onInstance(({ pick }) => {
    const edit = { enabled: pick([true, false]) }
    return { edit, form: edit, words: ['set', `--enabled=${edit.enabled}`] }
  }),
  'DELETE /instance/override': onInstance(() => ({
    edit: { reset: true },
    words: ['set', '--reset'],
  })),
  'DELETE /instance': onInstance(() => ({
    edit: { enabled: false },
    words: ['delete'],
  })),
  'POST /instance/drain': onInstance(() => ({
    edit: { enabled: false },
    words: ['drain'],
    purpose: 'drain instance',
  })),
  'DELETE /instance/drain': onInstance(() => ({
    edit: { undrain: true },
    words: ['undrain'],
    purpose: 'way out',
  })),
  'DELETE /host/drain': onInstance(() => ({
    edit: { undrain: true, owner: HOST_LABEL },
    purpose: 'way out',
  })),
  'POST /hosts/drain': onHost('drain'),
  'DELETE /hosts/drain': onHost('undrain'),
}
