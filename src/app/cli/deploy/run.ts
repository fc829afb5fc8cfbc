import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { readUtf8File } from '../config/files.ts'
import { resolveSettings } from '../../settings/read.ts'
import { formatSettingsErrors } from '../../settings/show.ts'
import { parseToml } from '../../settings/toml.ts'
import type { ClientCommandContext } from '../command-types.ts'
import type { RemoteHostInfo, BoundSocket } from './host-facts.ts'
import { describeDowngrades } from './downgrades.ts'
import { addressFaults, installEtcd, makeCluster, replaceCa } from './cluster.ts'
import {
  applyFloatingAddress,
  floatingFaults,
  installKeepalived,
  needsKeepalived,
} from './floating-address.ts'
import { rollOut, DEPLOYER, type DeployJob, type DeployLog } from './rollout.ts'
import { connectHosts, type HostError } from './connect-hosts.ts'
import type { DeployHost } from './host.ts'
import { nodeFingerprint, BuildTree, type Payload } from './payload.ts'
import { Prompter } from './prompts.ts'
import { actionFor, preflightProblems, type DeployGoal } from './plan.ts'
import {
  formatDeployJson,
  formatNextSteps,
  formatHostErrors,
  formatOutcomes,
  formatDeployPlan,
  type DeployOutcome,
} from './report.ts'
import type { DeployArgs } from './usage.ts'
import { upgradeObstacle } from './members.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'

/** Maximum number of concurrent uploads. */
const UPLOAD_CONCURRENCY = 3

/** Runs `cairn deploy`. Returns 0 if every host ends up with the requested version. */
export async function runDeploy(
  args: DeployArgs,
  { write, writeStderr }: Pick<ClientCommandContext, 'write' | 'writeStderr'>,
): Promise<number> {
  const prompter = new Prompter()
  using tree = await BuildTree.open()
  const nodes = tree.nodeBinaries(args.node)
  const goal = {
    version: tree.version,
    isBack: args.isRollback,
    isCluster: args.isCluster,
    machines: [...nodes.keys()],
    sockets: socketsOf(args.settings ?? join(tree.dir, 'cairn.toml')),
  }
  const fleet = await connectHosts(args.hosts, tree.script, args.isOpenSsh, prompter)
  using connections = new DisposableStack()
  for (const host of fleet.hosts) connections.use(host)
  const finish = (
    errors: readonly HostError[],
    plan: readonly DeployJob[],
    outcomes: readonly DeployOutcome[],
  ) => {
    if (args.isJson) write(formatDeployJson(errors, plan, outcomes))
    return errors.length === 0 && outcomes.every(isGood) ? 0 : 1
  }
  const stop = (errors: readonly HostError[], plan: readonly DeployJob[]): number => {
    const sorted = args.hosts.flatMap((name) => errors.filter(({ host }) => host === name))
    writeStderr(`${formatHostErrors(sorted)}Nothing was changed.\n`)
    return finish(sorted, plan, [])
  }

  const isReadOnly = args.isDryRun || fleet.faults.length > 0
  const { jobs, faults: errors } = await inspectHosts(fleet.hosts, goal, isReadOnly, writeStderr)
  if (fleet.faults.length + errors.length > 0) return stop([...fleet.faults, ...errors], jobs)
  const unaddressed = [
    ...(args.isCluster ? addressFaults(jobs) : []),
    ...floatingFaults(args, jobs),
  ]
  if (unaddressed.length > 0) return stop(unaddressed, jobs)
  const plan = formatDeployPlan(jobs) + describeDowngrades(jobs)
  if (args.isDryRun) {
    if (!args.isJson) write(plan)
    return finish([], jobs, [])
  }
  const todo = jobs.filter(({ action }) => action !== 'nothing')
  if (todo.length > 0) writeStderr(plan)
  if (todo.length > 0 && !args.isConfirmed) {
    const what = 'cannot ask for confirmation without a terminal; add --yes'
    if (!prompter.isInteractive)
      return stop(
        todo.map(({ host }) => ({ host, what })),
        jobs,
      )
    if (!(await prompter.confirm('Continue?'))) return stop([], jobs) || 1
  }
  const uploadErrors = await uploadAll(args, { todo, jobs }, tree, nodes, writeStderr)
  if (uploadErrors.length > 0) return stop(uploadErrors, jobs)
  const outcomes = await rollOut(jobs, writeStderr)
  if (!args.isJson) write(formatOutcomes(outcomes))
  const isReady = outcomes.every(isGood)
  return finish(isReady ? await changeCluster(args, jobs, writeStderr) : [], jobs, outcomes)
}

async function changeCluster(
  args: DeployArgs,
  jobs: readonly DeployJob[],
  note: DeployLog,
): Promise<readonly HostError[]> {
  try {
    if (args.replacesCa) await replaceCa(jobs, note)
    if (args.isCluster) note(formatNextSteps(await makeCluster(jobs, note)))
    if (args.floatingAddress !== undefined)
      await applyFloatingAddress(args.floatingAddress, jobs, note)
    return []
  } catch (error) {
    const errors = [{ host: jobs.map(({ host }) => host).join(' '), what: errorMessage(error) }]
    note(formatHostErrors(errors))
    return errors
  }
}

const isGood = ({ result }: DeployOutcome): boolean => result === 'done' || result === 'same'

/**
 * Inspects each host and plans its action. Acquires the deployment lock unless `isReadOnly` is set.
 */
async function inspectHosts(
  hosts: readonly DeployHost[],
  goal: Omit<DeployGoal, 'now'>,
  isReadOnly: boolean,
  note: DeployLog,
): Promise<{ readonly jobs: readonly DeployJob[]; readonly faults: readonly HostError[] }> {
  const found = new Map<DeployHost, { readonly facts: RemoteHostInfo; readonly now: number }>()
  const errors: HostError[] = []
  await forEachConcurrent(hosts, hosts.length, async (machine) => {
    const host = machine.name
    try {
      if (!isReadOnly) await machine.lock(DEPLOYER, (line) => note(`${host}: ${line}\n`))
      const facts = await machine.inspect()
      // Read the clock now, because prompts and waiting for the lock may have taken minutes.
      found.set(machine, { facts, now: Date.now() / 1_000 })
      if (facts.isMember && actionFor(facts, goal) === 'update') {
        const what = upgradeObstacle(await machine.members(), facts.addresses)
        if (what !== undefined) errors.push({ host, what })
      }
    } catch (error) {
      errors.push({ host, what: errorMessage(error) })
    }
  })
  const fleet = Array.from(found.values(), ({ facts }) => facts)
  const jobs = hosts.flatMap((machine) => {
    const inspected = found.get(machine)
    if (inspected === undefined) return []
    const { facts, now } = inspected
    const host = machine.name
    for (const what of preflightProblems(facts, { ...goal, now }, fleet))
      errors.push({ host, what })
    const action = actionFor(facts, goal, fleet)
    const former = action === 'back' ? facts.before : facts.installed
    const version = (goal.isBack ? former : undefined) ?? goal.version
    return [{ host, machine, facts, version, action }]
  })
  return { jobs, faults: errors }
}

/** Uploads the new build beside the running one on each host. Clients are not affected yet. */
async function uploadAll(
  args: DeployArgs,
  { todo, jobs }: { readonly todo: readonly DeployJob[]; readonly jobs: readonly DeployJob[] },
  tree: BuildTree,
  nodes: ReadonlyMap<string, string>,
  note: DeployLog,
): Promise<readonly HostError[]> {
  const errors: HostError[] = []
  const { settings, isCluster } = args
  const isFloating = needsKeepalived(args, jobs)
  const fingerprint = nodeFingerprint()
  const payloads = new Map<string, Promise<Payload>>()
  const payloadFor = ({ machine, node }: RemoteHostInfo): Promise<Payload> => {
    const key = `${machine} ${node === fingerprint}`
    const binary = node === fingerprint ? undefined : nodes.get(machine)
    const payload = payloads.get(key) ?? tree.pack(machine, binary, settings)
    payloads.set(key, payload)
    return payload
  }
  await forEachConcurrent(
    isCluster || isFloating ? jobs : todo,
    UPLOAD_CONCURRENCY,
    async (job) => {
      const { host, machine, facts, action } = job
      try {
        if (isCluster) await installEtcd(job, note)
        if (isFloating) await installKeepalived(job, note)
        if (action === 'back')
          await machine.checkRollback(readFileSync(join(tree.dir, 'check-settings.sh')))
        if (action === 'back' || action === 'nothing') return
        const { bytes, sha256 } = await payloadFor(facts)
        note(`${host}: uploading Cairn, ${Math.round(bytes.length / 1e6)} MB\n`)
        await machine.upload(bytes, sha256)
      } catch (error) {
        errors.push({ host, what: errorMessage(error) })
      }
    },
  )
  return errors
}

/** Returns the sockets that a new server binds with the settings file at `path`. */
function socketsOf(path: string): readonly BoundSocket[] {
  const file = parseToml(path, readUtf8File(path))
  const loaded = 'what' in file ? undefined : resolveSettings({ file, env: {}, flags: [] }, HOST)
  // The files of secrets are on the remote hosts.
  const mistakes =
    'what' in file
      ? [file]
      : (loaded?.mistakes ?? []).filter((each) => each.isInSecretFile !== true)
  if (loaded === undefined || mistakes.length > 0) {
    throw new CairnError('invalid_argument', formatSettingsErrors(mistakes).trim())
  }
  const { server, http, grpc, dns } = loaded.settings
  const ports = [http.port, dns.port, ...(grpc.port === 'off' ? [] : [grpc.port])]
  const on = (kind: BoundSocket['kind'], port: number): readonly BoundSocket[] =>
    server.listen.map((address) => ({ kind, address, port }))
  return [...ports.flatMap((port) => on('tcp', port)), ...on('udp', dns.port)]
}

/**
 * A dummy host name and core count for resolving a remote server's settings. Only the ports and
 * listen addresses are read, and their defaults do not depend on these values.
 */
const HOST = { name: 'server', cores: 1 }
