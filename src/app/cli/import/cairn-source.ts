import type { VisibleNamespace, Me } from '../../../api/administration.ts'
import type { ServiceChecksResponse, InstanceJson, ServiceResponse } from '../../../api/services.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asObjects, asString, type Unvalidated } from '../../../kernel/json.ts'
import type { RemoteServiceName } from '../../remote/nacos-forms.ts'
import { undefinedIfNotFound, type NacosHttpReader } from '../../remote/nacos-http.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import type { RawCheck } from '../services/check-spec.ts'

/** The check options that Nacos' API carries, by check type. */
const NACOS_OPTIONS: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['tcp', ['port']],
  ['none', []],
  ['http', ['port', 'path', 'headers', 'status']],
  ['mysql', ['user', 'query']],
])

const ADVICE = 'To move from one Cairn to another, use cairn backup and cairn restore'

/**
 * Throws if a service of another Cairn has state that Nacos' API hides. A copy without that state
 * would give different DNS answers.
 */
export async function checkCopyable(
  source: NacosHttpReader,
  name: RemoteServiceName,
): Promise<void> {
  const read = (path: string): Promise<unknown> =>
    source.read(`/cairn/v1/${path}`, { ...name }).catch(undefinedIfNotFound)
  const checks = asObject<ServiceChecksResponse>(await read('service/checks'))
  if ((checks.check ?? null) !== null) throw cannotCopy("the service's health check")
  if (!asObjects(checks.clusters).every(isNacosCheck)) throw cannotCopy("a cluster's health check")
  const { instances } = asObject<ServiceResponse>(await read('service'))
  const stored = asObjects<InstanceJson>(instances).filter(
    ({ isEphemeral }) => isEphemeral === false,
  )
  if (stored.some(({ state }) => state === 'draining')) throw cannotCopy('the drain of an instance')
  if (stored.some(({ reason }) => reason === 'pending')) throw cannotCopy('a pending instance')
}

/** Returns a warning for each of the namespaces `ids` that has a DNS alias in another Cairn. */
export async function findAliasWarnings(
  source: NacosHttpReader,
  ids: readonly string[],
): Promise<readonly string[]> {
  const { namespaces } = asObject<Me>(
    await source.read('/cairn/v1/me', {}).catch(undefinedIfNotFound),
  )
  return asObjects<VisibleNamespace>(namespaces)
    .map(({ id, dnsLabel }) => [asString(id), asString(dnsLabel)] as const)
    .filter(([id, alias]) => alias !== '' && ids.includes(id))
    .map(
      ([id, alias]) =>
        `a DNS alias is not imported; run: ${formatCommand('namespace set', [id], { alias })}`,
    )
}

function isNacosCheck({
  check,
  hasPassword,
}: Unvalidated<ServiceChecksResponse['clusters'][number]>): boolean {
  const { type, ...options } = asObject<RawCheck>(check)
  const known = NACOS_OPTIONS.get(type)
  if (known === undefined || hasPassword === true) return false
  const { status = 200 } = options
  return typeof status === 'number' && Object.keys(options).every((key) => known.includes(key))
}

function cannotCopy(what: string): Error {
  return invalid(`the import cannot copy ${what}. ${ADVICE}`)
}
