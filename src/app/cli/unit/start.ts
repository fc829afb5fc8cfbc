import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { asObject } from '../../../kernel/json.ts'
import { callRoute } from '../../remote/api-client.ts'
import { readServiceFiles, type FileService } from '../apply/read-files.ts'
import { applyUnitFile } from './apply-file.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { localAddressFor } from '../services/local-address.ts'
import {
  describeInstance,
  ignoreNotFound,
  listInstances,
  ownerOf,
  saveInstances,
  withSavedInstances,
  type UnitInstance,
} from './instances.ts'
import { isTransient, withTimeout } from './timeout.ts'
import { ENVIRONMENT_FILE, type UnitArgs } from './usage.ts'
import { isSameHost } from '../../../kernel/address.ts'
import type { RawCheck } from '../services/check-spec.ts'

const RETRY_DELAY_MS = { first: 500, max: 5_000 } as const
/** Longer than the timeout of the first attempt, so that a slow server is eventually reached. */
const RETRY_TIMEOUT_MS = 60_000
/** After this time, the health check has had enough time to notice a closed port. */
const LISTEN_WAIT_MS = 30_000
const CONNECT_TIMEOUT_MS = 1_000

/** Runs `cairn unit start`, `retry` or `reload`, and returns the exit code. */
export async function startUnit(args: UnitArgs, context: ClientCommandContext): Promise<number> {
  const { verb, env } = args
  const { writeStderr } = context
  if (!env['CAIRN_SERVER']) {
    writeStderr(`cairn: CAIRN_SERVER is not set; set it in ${ENVIRONMENT_FILE}\n`)
    return EXIT.BAD_SETTINGS
  }
  if (verb === 'retry') return retry(args, context)
  if (env['CAIRN_KEY'] && isReadableByOthers(ENVIRONMENT_FILE)) {
    writeStderr(`cairn: other users can read the key; run: chmod 600 ${ENVIRONMENT_FILE}\n`)
  }
  try {
    return await withTimeout(register(args, context, verb === 'start'))
  } catch (error) {
    if (verb === 'reload' || !isTransient(error)) throw error
    writeStderr(`cairn: ${errorMessage(error)}; retrying in the background\n`)
    const argv = [...process.execArgv, process.argv[1] ?? '', 'unit', 'retry', args.unit, args.file]
    await once(spawn(process.execPath, argv, { stdio: 'inherit' }), 'spawn')
    return 0
  }
}

async function retry(args: UnitArgs, context: ClientCommandContext): Promise<number> {
  let lastMessage = ''
  const writeOnce = (text: string): void => {
    if (text !== lastMessage) context.writeStderr(text)
    lastMessage = text
  }
  for (let delayMs: number = RETRY_DELAY_MS.first; ;) {
    // Jitter spreads the load of all hosts on a server that has just returned.
    await sleep(delayMs * (0.5 + Math.random() / 2))
    try {
      const waitsForPorts = performance.now() < LISTEN_WAIT_MS
      return await withTimeout(register(args, context, waitsForPorts), RETRY_TIMEOUT_MS)
    } catch (error) {
      if (!isTransient(error)) throw error
      writeOnce(`cairn: ${errorMessage(error)}; still retrying\n`)
      delayMs = Math.min(delayMs * 2, RETRY_DELAY_MS.max)
    }
  }
}

/** Makes one attempt to apply the service file and end the unit's drains. Returns the exit code. */
async function register(
  args: UnitArgs,
  context: ClientCommandContext,
  waitsForPorts: boolean,
): Promise<number> {
  const localAddress = await localAddressFor(context)
  const owner = ownerOf(localAddress, args.unit)
  const paths = [args.file]
  const { services } = await readServiceFiles(paths, () => Promise.resolve(localAddress))
  if (waitsForPorts) await requireListening(services, localAddress)
  const exitCode = await applyUnitFile(args.file, owner, context)
  const listed = listInstances(services)
  if (exitCode === 0) {
    saveInstances(listed, args)
    await endDrains(listed, owner, context)
    return 0
  }
  // An error in the file must not keep a running application out of DNS.
  await endDrains(withSavedInstances(listed, args), owner, context).catch((error: unknown) => {
    context.writeStderr(
      `cairn: cannot return the unit's drained instances to DNS: ${errorMessage(error)}\n`,
    )
  })
  return exitCode
}

/**
 * Throws `unavailable` unless this host's instances accept connections. systemd considers most
 * services started before they listen, and an instance stays healthy across a short restart.
 */
async function requireListening(
  services: readonly FileService[],
  localAddress: string,
): Promise<void> {
  // A service without a check may not use TCP.
  const checked = services.filter(({ json }) => asObject<RawCheck>(json['check']).type !== 'none')
  for (const instance of listInstances(checked).filter(({ ip }) =>
    isSameHost(ip, localAddress ?? ''),
  )) {
    const socket = connect(Number(instance.port), instance.ip)
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) })
    } catch {
      throw new CairnError('unavailable', `${describeInstance(instance)} is not listening yet`)
    } finally {
      socket.destroy()
    }
  }
}

async function endDrains(
  instances: readonly UnitInstance[],
  owner: string,
  { url, write }: ClientCommandContext,
): Promise<void> {
  for (const instance of instances) {
    const form = { ...instance, owner }
    const response = await callRoute(url, 'DELETE /instance/drain', form).catch(ignoreNotFound)
    const { drain } = response ?? {}
    const name = describeInstance(instance)
    if (drain === 'undrained') write(`${name} is no longer drained\n`)
    if (drain === 'kept') write(`${name} stays drained, because this unit did not drain it\n`)
  }
}

function isReadableByOthers(path: string): boolean {
  return ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o004) !== 0
}
