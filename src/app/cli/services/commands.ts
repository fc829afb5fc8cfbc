import type { DrainResponse, ReinstateResponse } from '../../../api/services.ts'
import type { Unvalidated } from '../../../kernel/json.ts'
import { asObject, asString } from '../../../kernel/json.ts'
import { callCairnApi } from '../../remote/api-client.ts'
import { formatRows } from '../format-output.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { deregister } from './deregister.ts'
import { changeInstance, instanceParams, withInstance } from './instance-params.ts'
import { showHistory } from './history.ts'
import { listServices } from './list.ts'
import { runOverride, stringifyFields } from './override.ts'
import { keepRegistered } from './register.ts'
import type { ServiceArgs, ServiceVerb } from './usage.ts'
import { parseMetadataFlag } from './flag-validation.ts'
import { runWhy } from './why.ts'

type VerbHandler = (args: ServiceArgs, context: ClientCommandContext) => Promise<number>

/** Runs one of the commands for services and instances, and returns the exit code. */
export function runServiceCommand(
  args: ServiceArgs,
  context: ClientCommandContext,
): Promise<number> {
  return HANDLERS[args.verb](args, context)
}

const HANDLERS: Readonly<Record<ServiceVerb, VerbHandler>> = {
  services: listServices,
  why: runWhy,
  history: showHistory,
  register,
  deregister,
  drain,
  override: runOverride,
  reinstate,
}

/**
 * Registers an instance. For an ephemeral instance the command keeps running until it is stopped,
 * and for a persistent one it exits immediately.
 */
async function register(args: ServiceArgs, context: ClientCommandContext): Promise<number> {
  const { name, address, flags } = args
  const { weight = '1', metadata = '' } = Object.fromEntries(flags)
  const pairs = parseMetadataFlag(metadata)
  const form = instanceParams(args)
  if (form.ephemeral === 'false') {
    await changeInstance(context.url, 'POST', { ...form, weight, metadata: JSON.stringify(pairs) })
    return 0
  }
  const instance = {
    ip: address?.ip,
    port: Number(address?.port),
    weight: Number(weight),
    metadata: pairs,
    group: flags.get('group'),
    cluster: flags.get('cluster'),
  }
  await keepRegistered(
    { namespace: flags.get('namespace') ?? '', service: name, instance },
    context,
  )
  return 0
}

/** Removes an instance from DNS answers without deregistering it. */
async function drain(args: ServiceArgs, context: ClientCommandContext): Promise<number> {
  const method = args.flags.get('undo') === 'true' ? 'DELETE' : 'POST'
  const response = asObject(
    await withInstance(args, context, (form) =>
      callCairnApi(context.url, method, 'instance/drain', form),
    ),
  )
  const isTable = args.output === 'table'
  context.write(
    isTable ? drainText(response) : formatRows([stringifyFields(response)], args.output),
  )
  return 0
}

function drainText({ service, ip, port, clearOfCachesAt }: Unvalidated<DrainResponse>): string {
  const instance = `${asString(service)} ${asString(ip)}:${Number(port)}`
  if (clearOfCachesAt === undefined) return `${instance} is no longer drained\n`
  return `${instance} is drained; it expires from DNS caches by ${asString(clearOfCachesAt)}\n`
}

/** Clears the superseded mark of a former primary. */
async function reinstate(args: ServiceArgs, context: ClientCommandContext): Promise<number> {
  const response = asObject<ReinstateResponse>(
    await withInstance(args, context, (form) =>
      callCairnApi(context.url, 'DELETE', 'service/superseded', form),
    ),
  )
  const instance = `${asString(response.service)} ${asString(response.address)}`
  const state = response.changed === true ? 'no longer superseded' : 'not superseded'
  const isTable = args.output === 'table'
  context.write(
    isTable ? `${instance} is ${state}\n` : formatRows([stringifyFields(response)], args.output),
  )
  return 0
}
