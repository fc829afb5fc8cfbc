import type { OverrideJson, InstanceIdentityJson, OverrideResponse } from '../../../api/services.ts'
import type { Unvalidated } from '../../../kernel/json.ts'
import { asObject, asString, type JsonObject } from '../../../kernel/json.ts'
import { callCairnApi, type Form } from '../../remote/api-client.ts'
import { formatRows } from '../format-output.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { instanceParams } from './instance-params.ts'
import { OVERRIDE_FLAGS, type ServiceArgs } from './usage.ts'
import { parseMetadataFlag } from './flag-validation.ts'
import { formatAddress } from '../../../kernel/address.ts'

/**
 * Runs `cairn override`, which overrides the values that an instance's client registered, or
 * removes the override.
 */
export async function runOverride(
  args: ServiceArgs,
  context: ClientCommandContext,
): Promise<number> {
  const { url, write } = context
  const { flags, output } = args
  const isUndo = flags.get('undo') === 'true'
  const params = isUndo ? {} : overrideParams(flags)
  const form = { ...instanceParams(args), ...params }
  const response = await callCairnApi(url, isUndo ? 'DELETE' : 'POST', 'instance/override', form)
  const { override: result, changed, ...target } = asObject<OverrideResponse>(response)
  const suffix = changed === false ? '; nothing changed' : ''
  if (output === 'table') write(`${describeResult(target, result, flags)}${suffix}\n`)
  else write(formatRows([{ ...stringifyFields(target), override: JSON.stringify(result) }], output))
  return 0
}

function overrideParams(flags: ServiceArgs['flags']): Form {
  const fields = OVERRIDE_FLAGS.filter((name) => flags.has(name)).map((name) => {
    const text = flags.get(name) ?? ''
    return [name, name === 'metadata' ? JSON.stringify(parseMetadataFlag(text)) : text]
  })
  const scope = flags.get('address') === 'true' ? 'address' : 'instance'
  return { ...Object.fromEntries(fields), scope, for: flags.get('for') ?? '' }
}

export function stringifyFields(target: JsonObject): Form {
  return Object.fromEntries(Object.entries(target).map(([name, value]) => [name, String(value)]))
}

function describeResult(
  { service, ip, port }: Unvalidated<InstanceIdentityJson>,
  result: unknown,
  flags: ServiceArgs['flags'],
): string {
  const instance = `${asString(service)} ${formatAddress(asString(ip), Number(port))}`
  if (result === 'ended') return `${instance}: override removed`
  if (result === null || typeof result === 'string') return `${instance} has no override`
  const { ends, scope } = asObject<OverrideJson>(result)
  // All fields set by one command expire at the same time.
  const until = Object.entries(asObject(ends)).find(([field]) =>
    flags.has(field.split('.')[0] ?? ''),
  )?.[1]
  const end = scope === 'address' ? '' : ', or until the instance is removed'
  if (typeof until === 'string') return `${instance} is overridden until ${until}${end}`
  return `${instance} is overridden until you run --undo${end}`
}
