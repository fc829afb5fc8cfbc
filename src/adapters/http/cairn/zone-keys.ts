import { randomBytes } from 'node:crypto'
import { parseNamePattern } from '../../../core/auth/record-rights.ts'
import { typeName } from '../../../core/dns/rdata/type-names.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { parseRecordType } from '../../../core/dns/stored/values.ts'
import { parseKeySecret, parseKeyName } from '../../../core/dns/stored/zone-keys.ts'
import { booleanParam, optionalParam, requiredParam } from '../../../core/nacos/params.ts'
import { invalid } from '../../../kernel/errors.ts'
import { admin } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { jsonReply } from './json-replies.ts'
import { parseOptional } from './records.ts'
import { formatTsigSecret } from '../../../core/dns/transfer/tsig-secret.ts'

const ALGORITHM = 'hmac-sha256'
/** The length of the hash (RFC 8945 §8). */
const SECRET_BYTES = 32
/** The maximum number of a key's zones, of its patterns, and of its types. */
const ITEMS_MAX = 64

/** Returns the endpoints behind `cairn zone key`. */
export function zoneKeyEndpoints({ records }: HttpDeps): readonly AnyEndpoint[] {
  const list = apiEndpoint({
    route: 'GET /zone/keys',
    parse: () => undefined,
    access: admin,
    handle: (_, grant) => jsonReply({ keys: records.keys.list(grant) }),
  })
  const add = apiEndpoint({
    route: 'POST /zone/key',
    parse: ({ params }) => ({
      name: parseKeyName(requiredParam(params, 'name')),
      zones: parseList(requiredParam(params, 'zones'), parseZoneName),
      names: parseList(optionalParam(params, 'names'), parseNamePattern),
      types: parseTypes(optionalParam(params, 'types')),
      mayTransfer: booleanParam(params, 'transfer', false),
      isWaiting: booleanParam(params, 'wait', false),
    }),
    access: admin,
    async handle({ name, isWaiting, ...limits }, grant) {
      const secret = randomBytes(SECRET_BYTES).toString('base64')
      await records.keys.add(grant, name, { ...limits, secret })
      const missedMembers = isWaiting ? await records.delivery.wait([]) : []
      const file = `key "${name}" {\n\talgorithm ${ALGORITHM};\n\tsecret "${secret}";\n};\n`
      const key = { name, algorithm: ALGORITHM, secret, file }
      return jsonReply({ ...key, missedMembers })
    },
  })
  const remove = apiEndpoint({
    route: 'DELETE /zone/key',
    parse: ({ params }) => ({
      name: parseKeyName(requiredParam(params, 'name')),
      isWaiting: booleanParam(params, 'wait', false),
    }),
    access: admin,
    async handle({ name, isWaiting }, grant) {
      const changed = await records.keys.remove(grant, name)
      return jsonReply({ changed, missedMembers: isWaiting ? await records.delivery.wait([]) : [] })
    },
  })
  return [list, add, putEndpoint(records), remove]
}

/** Takes over a site's own key, or without `secret`, changes the limits of a stored key. */
function putEndpoint(records: HttpDeps['records']): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /zone/key',
    parse: ({ params }) => ({
      name: parseKeyName(requiredParam(params, 'name')),
      secret: parseOptional(params, 'secret', (text) => formatTsigSecret(parseKeySecret(text))),
      limits: {
        ...parseOptional(params, 'zones', (text) => ({ zones: parseList(text, parseZoneName) })),
        ...parseOptional(params, 'names', (text) => ({
          names: text === '*' ? [] : parseList(text, parseNamePattern),
        })),
        ...parseOptional(params, 'types', (text) => ({ types: parseTypes(text) })),
        ...parseOptional(params, 'transfer', () => ({
          mayTransfer: booleanParam(params, 'transfer', false),
        })),
      },
      isWaiting: booleanParam(params, 'wait', false),
    }),
    access: admin,
    async handle({ name, secret, limits, isWaiting }, grant) {
      if (secret !== undefined && limits.zones === undefined)
        throw invalid('a new key needs the "zones" parameter')
      const { keys, delivery } = records
      const defaults = { zones: [], names: [], types: [], mayTransfer: false }
      const changed = await (secret === undefined
        ? keys.setLimits(grant, name, limits)
        : keys.add(grant, name, { ...defaults, ...limits, secret }))
      return jsonReply({ changed, missedMembers: isWaiting ? await delivery.wait([]) : [] })
    },
  })
}

function parseTypes(text: string): readonly string[] {
  return text === 'all' ? [] : parseList(text, (type) => typeName(parseRecordType(type)))
}

/** An empty item is an error, so that a stray comma never lifts a limit. */
function parseList(text: string, parse: (item: string) => string): readonly string[] {
  const items = text === '' ? [] : text.split(',')
  if (items.length > ITEMS_MAX) throw invalid(`a list of a key has at most ${ITEMS_MAX} items`)
  return [...new Set(items.map((item) => parse(item.trim())))]
}
