import type { FreeSubjectJson, FreeTimeJson } from '../../../api/callers.ts'
import { booleanParam, requiredParam } from '../../../core/nacos/params.ts'
import { serviceRefOf } from '../../../core/nacos/parse-service.ts'
import { parseHost, parsePort } from '../../../core/registry/ids.ts'
import { groupedName } from '../../../core/registry/state.ts'
import type { ListNamespaces } from '../../../engine/auth/actions.ts'
import type { AddressFreeTime, FreeTimeQuery } from '../../../engine/callers/free-times.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asString } from '../../../kernel/json.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { optionalOwner, parseBoundedJson } from './definition-params.ts'
import { isoDate, jsonReply } from './json-replies.ts'

/** The subjects are parsed without a pause, so a client sends more in several requests. */
const SUBJECTS_MAX = 1_000
/** Enough for that many subjects with the longest names, once a form has escaped them. */
const BYTES_MAX = 2 * 1_024 * 1_024

/** Returns the endpoint that tells when instances may be stopped. It changes nothing. */
export function freeTimesEndpoint({ freeTimes, clock, limits }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /instances/free',
    bytesMax: Math.min(BYTES_MAX, limits.bodyBytesMax),
    parse: ({ params }) => ({
      text: requiredParam(params, 'services'),
      owner: optionalOwner(params),
      isForAnyCause: booleanParam(params, 'anyCause', false),
    }),
    access: (): ListNamespaces => ({ action: 'list_namespaces' }),
    async handle({ text, ...options }, grant) {
      const query = { ...options, subjects: parseSubjects(parseBoundedJson(text)) }
      const { addresses, silentMembers } = await freeTimes.list(grant, query)
      const wall = clock.wall()
      return jsonReply({ instances: addresses.map((one) => timeToJson(one, wall)), silentMembers })
    },
  })
}

function parseSubjects(items: unknown): FreeTimeQuery['subjects'] {
  if (!Array.isArray(items) || items.length > SUBJECTS_MAX)
    throw invalid(`the services must be a JSON list of at most ${SUBJECTS_MAX} objects`)
  return items.map((item) => {
    const { namespaceId, groupName, serviceName, ip, port } = asObject<FreeSubjectJson>(item)
    const ref = serviceRefOf(asString(namespaceId), asString(groupName), asString(serviceName))
    if (ip === undefined && port === undefined) return { ref }
    const portText = typeof port === 'number' ? String(port) : asString(port)
    return { ref, address: { ip: parseHost(asString(ip)), port: parsePort(portText) } }
  })
}

function timeToJson(time: AddressFreeTime, wall: number): FreeTimeJson {
  const { ref, ip, port, freeInMs, waitsFor, isServed, isNeeded, offeredBy } = time
  return {
    namespace: ref.namespace,
    service: groupedName(ref),
    ip,
    port,
    freeInMs,
    freeAt: isoDate(wall + freeInMs),
    waitsFor,
    isServed,
    isNeeded,
    offeredBy,
  }
}
