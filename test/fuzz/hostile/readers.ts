import {
  readMultipartFields,
  readMultipartParts,
} from '../../../src/adapters/http/messages/forms.ts'
import { urlPathOf } from '../../../src/adapters/http/messages/request.ts'
import { matchesCriteria } from '../../../src/core/config/search.ts'
import { parseNonIPv4Host } from '../../../src/core/dns/compile/address.ts'
import { configuredAnswers, configuredTtl } from '../../../src/core/routing/answer-policy.ts'
import { parseName } from '../../../src/core/dns/name.ts'
import { isStrictUpdater } from '../../../src/core/nacos/user-agent.ts'
import { countJsonValues } from '../../../src/core/nacos/json.ts'
import { PARAM_LENGTH_MAX } from '../../../src/core/nacos/param-names.ts'
import * as params from '../../../src/core/nacos/params.ts'
import { instanceOfBeat, parseBeat } from '../../../src/core/nacos/parse-beat.ts'
import { V3_CONFIG_PARAMS } from '../../../src/core/nacos/parse-config.ts'
import { parseCloneSpecs } from '../../../src/core/nacos/parse-clone.ts'
import { parseMetadata } from '../../../src/core/nacos/parse-metadata.ts'
import { parseConfigIds, parseConfigSearch } from '../../../src/core/nacos/parse-search.ts'
import * as services from '../../../src/core/nacos/parse-service.ts'
import { decodeFormText } from '../../../src/core/nacos/percent-decode.ts'
import * as ids from '../../../src/core/registry/ids.ts'
import { parseLeaseTimes } from '../../../src/core/registry/lease-times.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { parseIPv4, parseIPv6 } from '../../../src/kernel/ip.ts'

export type InputParser = readonly [name: string, read: (text: string) => unknown]

/** The largest limits that settings allow, because tight limits would hide the code behind them. */
const WIDE = { keysMax: 10_000, bytesMax: 2 ** 20 }
const REF = services.parseServiceRef(new Map([['serviceName', 'x']]))
const POLICY = { ttl: 1, answers: 0 } as Parameters<typeof configuredAnswers>[1]

function withMetadata(key: string, text: string): Parameters<typeof configuredAnswers>[0] {
  return { ref: REF, settings: { ...DEFAULT_SETTINGS, metadata: new Map([[key, text]]) } }
}

function beat(json: string, limits = WIDE): unknown {
  const query = new Map([
    ['serviceName', 'x'],
    ['ip', '1.1.1.1'],
    ['port', '1'],
    ['beat', json],
  ]) as params.RequestParams
  return instanceOfBeat(parseBeat(query, limits), ids.DEFAULT_CLUSTER, limits)
}

const MULTIPART = 'multipart/form-data; boundary=x'

/** Searches for a config with the longest names. */
function search(text: string): boolean {
  const { criteria } = parseConfigSearch(new Map([['dataId', text]]), V3_CONFIG_PARAMS)
  const ref = { ...REF, dataId: 'a'.repeat(256) }
  return matchesCriteria(
    { ref, formal: {} } as unknown as Parameters<typeof matchesCriteria>[0],
    criteria,
  )
}

function fieldOf(text: string): string {
  return `--x\r\nContent-Disposition: form-data; name="content"\r\n\r\n${text}\r\n--x--`
}

/** Every parser of client input and every pattern that such input can reach. */
export const READERS: readonly InputParser[] = [
  ...Object.keys(PARAM_LENGTH_MAX).map((name): InputParser => {
    return [`the parameter ${name}`, (text) => params.parseParams(`${name}=${text}`, '')]
  }),
  ['a form', (text) => params.parseParams('', text)],
  ['a percent-encoded text', decodeFormText],
  ['a flag', (text) => params.parseFlag(text, true)],
  ['an integer', params.parseInteger],
  ['a decimal', params.parseDecimal],
  ['a port', ids.parsePort],
  ['a namespace', ids.parseNamespaceId],
  ['a group', ids.parseGroupName],
  ['a service', ids.parseServiceName],
  ['a cluster', ids.parseClusterName],
  ['a host', ids.parseHost],
  [
    'clusters',
    (text) =>
      services.parseListQuery(
        new Map([
          ['serviceName', 'x'],
          ['clusters', text],
        ]),
      ),
  ],
  ['a selector', (text) => services.parseNewService(new Map([['selector', text]]), WIDE)],
  ['metadata', (text) => parseMetadata(text, WIDE)],
  ['metadata in JSON', (text) => parseMetadata(`{"a":${text}}`, WIDE)],
  ['a beat', beat],
  ['the metadata of a heartbeat', (text) => beat(`{"metadata":${text}}`)],
  ['the count of values', countJsonValues],
  ['a list to clone', parseCloneSpecs],
  ['ids', (text) => parseConfigIds(new Map([['ids', text]]), V3_CONFIG_PARAMS)],
  ['a search', search],
  ['a form with files', (text) => readMultipartParts(MULTIPART, Buffer.from(`--x${text}`))],
  [
    'a field beside files',
    (text) => [...readMultipartFields({ 'content-type': MULTIPART }, Buffer.from(fieldOf(text)))],
  ],
  [
    'the type of a form with files',
    (text) => readMultipartParts(`${MULTIPART}${text}`, Buffer.from('--x')),
  ],
  ['User-Agent', (text) => isStrictUpdater(`Nacos-Java-Client:v${text}`)],
  ['a path', urlPathOf],
  ['IPv4', parseIPv4],
  ['IPv6', parseIPv6],
  ['lease times', (text) => parseLeaseTimes(new Map([['preserved.heart.beat.interval', text]]))],
  ['a TTL in metadata', (text) => configuredTtl(withMetadata('dns.ttl', text), POLICY)],
  ['answers in metadata', (text) => configuredAnswers(withMetadata('dns.answers', text), POLICY)],
  ['the address of an instance', parseNonIPv4Host],
  ['a DNS name', (text) => parseName(text)],
]
