import type { ReinstateResponse } from '../../../api/services.ts'
import { asObject, asString } from '../../../kernel/json.ts'
import { callCairnApi } from '../../remote/api-client.ts'
import { formatRows } from '../format-output.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { showChecks } from './checks.ts'
import { deregister } from './deregister.ts'
import { runDrain } from './drain.ts'
import { instanceParams } from './instance-params.ts'
import { showHistory } from './history.ts'
import { listServices } from './list.ts'
import { localAddressFor } from './local-address.ts'
import { runOverride, stringifyFields } from './override.ts'
import { runPolicy } from './policy.ts'
import { runPrimary } from './primary.ts'
import { runRegister } from './register.ts'
import { resolveService } from './resolve-service.ts'
import type { ServiceArgs, ServiceVerb } from './usage.ts'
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
  checks: resolving(showChecks),
  register: resolving(runRegister),
  deregister: resolving(deregister),
  drain: resolving(runDrain),
  override: resolving(runOverride),
  policy: resolving(runPolicy),
  primary: resolving(runPrimary),
  reinstate: resolving(reinstate),
}

/** Wraps a handler so that it accepts a DNS name for the service and `:PORT` for the address. */
function resolving(handler: VerbHandler): VerbHandler {
  return async (args, context) => {
    const resolved = await resolveService(args, context)
    if (args.address?.ip !== '') return handler(resolved, context)
    const address = { ...args.address, ip: await localAddressFor(context) }
    return handler({ ...resolved, address }, context)
  }
}

/** Clears the superseded mark of a former primary. */
async function reinstate(args: ServiceArgs, context: ClientCommandContext): Promise<number> {
  const response = asObject<ReinstateResponse>(
    await callCairnApi(context.url, 'DELETE', 'service/superseded', instanceParams(args)),
  )
  const instance = `${asString(response.service)} ${asString(response.address)}`
  const state =
    response.changed === true ? 'no longer superseded' : 'not superseded; nothing changed'
  const isTable = args.output === 'table'
  context.write(
    isTable ? `${instance} is ${state}\n` : formatRows([stringifyFields(response)], args.output),
  )
  if (isTable && response.changed !== true) {
    context.writeStderr('To decide a contest between primaries, use cairn primary.\n')
  }
  return 0
}
