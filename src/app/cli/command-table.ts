import { LOCAL_COMMANDS } from './local-command-help.ts'
import { APPLY_USAGE, EXPORT_USAGE, parseApplyCommand, parseExportCommand } from './apply/usage.ts'
import { ACCESS_COMMAND_NAMES, ACCESS_NOUNS, parseAccessCommand } from './auth/usage.ts'
import {
  BRIDGE_FLAGS,
  BRIDGE_HELP,
  parseBridgeCommand,
  BRIDGE_SUBCOMMANDS as BRIDGE_VERBS,
} from './bridge/usage.ts'
import { CACHE_NOUN } from './cache/usage.ts'
import { CLUSTER_USAGE, parseClusterCommand } from './cluster/usage.ts'
import { CONFIG_USAGE, parseConfigCommand } from './config/usage.ts'
import { DEPLOY_USAGE, parseDeployCommand } from './deploy/usage.ts'
import { DOCTOR_USAGE, parseDoctorCommand } from './doctor/usage.ts'
import { IMPORT_USAGE, parseImportCommand } from './import/usage.ts'
import type { CommandContext, CommandSpec, CommandUsage } from './command-types.ts'
import { NAMESPACE_NOUN, parseNamespaceCommand } from './namespace/usage.ts'
import { HOST_NOUN } from './host/usage.ts'
import { parseNoun } from './nouns.ts'
import { INSTANCE_NOUN, parseServiceNoun, SERVICE_NOUN } from './services/noun-usage.ts'
import { WEBHOOK_NOUN } from './webhook/usage.ts'
import { parsePrometheusCommand, PROMETHEUS_USAGE } from './prometheus/usage.ts'
import {
  parseServiceCommand,
  SERVICE_FLAGS,
  SERVICE_HELP,
  SERVICE_VERBS,
} from './services/usage.ts'
import { CANARY_USAGE, parseCanaryCommand } from './services/canary-usage.ts'
import { parseStatusCommand, STATUS_USAGE } from './status/usage.ts'
import { parseUnitCommand, UNIT_USAGE } from './unit/usage.ts'

/**
 * Defines a command whose arguments are parsed immediately and whose implementation is loaded only
 * when it runs.
 */
function defineCommand<Args extends object>(
  usage: CommandUsage,
  parse: (...input: Parameters<CommandSpec['parse']>) => Args | string,
  run: (args: Args, context: CommandContext) => Promise<number>,
): CommandSpec {
  return {
    ...usage,
    parse(...input) {
      const args = parse(...input)
      return typeof args === 'string' ? args : (context) => run(args, context)
    },
  }
}

/** Lets `--namespace` take the name or DNS alias of a namespace too, except in the given verbs. */
function withNamespaceNames(spec: CommandSpec, ...except: readonly string[]): CommandSpec {
  return {
    ...spec,
    parse(args, flags, env) {
      const job = spec.parse(args, flags, env)
      // A backup has its own namespaces.
      const typed = flags.has('from-backup') ? undefined : flags.get('namespace')
      if (typeof job === 'string' || typed === undefined || except.includes(args[0] ?? ''))
        return job
      return async (context) => {
        const id = await (
          await import('./namespace/lookup.ts')
        ).resolveNamespace(context.url, typed)
        const resolved = spec.parse(args, new Map([...flags, ['namespace', id]]), env)
        return (typeof resolved === 'string' ? job : resolved)(context)
      }
    },
  }
}

const CONFIG = defineCommand(CONFIG_USAGE, parseConfigCommand, async (args, context) => {
  const { runConfig } = await import('./config/commands.ts')
  // `config watch` runs until its output is closed.
  if (args.verb === 'watch') process.stdout.once('error', () => process.exit())
  return runConfig(args, context)
})

const IMPORT = defineCommand(IMPORT_USAGE, parseImportCommand, async (args, context) => {
  const { runImport } = await import('./import/run.ts')
  const { createProgressBar } = await import('./progress.ts')
  using progress = createProgressBar(process.stderr, 'importing')
  return await runImport(args, context, progress)
})

const APPLY = defineCommand(APPLY_USAGE, parseApplyCommand, async (args, context) => {
  const { runApply } = await import('./apply/run.ts')
  const { createProgressBar } = await import('./progress.ts')
  using progress = createProgressBar(process.stderr, 'applying')
  return await runApply(args, context, progress)
})

const EXPORT = defineCommand(EXPORT_USAGE, parseExportCommand, async (args, context) =>
  (await import('./apply/export.ts')).runExport(args, context),
)

const UNIT = defineCommand(UNIT_USAGE, parseUnitCommand, async (args, context) => {
  try {
    if (args.verb === 'stop') return await (await import('./unit/stop.ts')).stopUnit(args, context)
    return await (await import('./unit/start.ts')).startUnit(args, context)
  } finally {
    // Neither a request that timed out nor the retrying child may keep this process alive.
    setImmediate(() => process.exit())
  }
})

const CLUSTER = defineCommand(CLUSTER_USAGE, parseClusterCommand, async (args, context) =>
  (await import('./cluster/commands.ts')).runCluster(args, context),
)

const BRIDGE = defineCommand(
  { ...BRIDGE_HELP, verbs: BRIDGE_VERBS, flags: BRIDGE_FLAGS },
  parseBridgeCommand,
  async (args, context) => (await import('./bridge/commands.ts')).runBridge(args, context),
)

const DEPLOY = defineCommand(DEPLOY_USAGE, parseDeployCommand, async (args, context) =>
  (await import('./deploy/run.ts')).runDeploy(args, context),
)

const STATUS = defineCommand(STATUS_USAGE, parseStatusCommand, async (args, context) =>
  (await import('./status/run.ts')).runStatus(args, context),
)

const DOCTOR = defineCommand(DOCTOR_USAGE, parseDoctorCommand, async (args, context) =>
  (await import('./doctor/run.ts')).runDoctor(args, context),
)

const NAMESPACE = defineCommand(NAMESPACE_NOUN, parseNamespaceCommand, async (args, context) =>
  (await import('./namespace/commands.ts')).runNamespace(args, context),
)

const CANARY = defineCommand(CANARY_USAGE, parseCanaryCommand, async (args, context) =>
  (await import('./services/canary.ts')).runCanary(args, context),
)

function webhookCommand(isFormer: boolean): CommandSpec {
  return defineCommand(
    { ...WEBHOOK_NOUN, isFormer },
    (words, flags) => parseNoun(WEBHOOK_NOUN, words, flags),
    async (args, context) =>
      (await import('./webhook/commands.ts')).runWebhook(args, context, isFormer),
  )
}

const CACHE = defineCommand(
  CACHE_NOUN,
  (words, flags) => parseNoun(CACHE_NOUN, words, flags),
  async (args, context) => (await import('./cache/flush.ts')).flushCache(args, context),
)

const HOST = defineCommand(
  HOST_NOUN,
  (words, flags) => parseNoun(HOST_NOUN, words, flags),
  async (args, context) => (await import('./host/commands.ts')).runHost(args, context),
)

const SERVICE = defineCommand(
  SERVICE_NOUN,
  (words, flags) => parseServiceNoun(SERVICE_NOUN, words, flags),
  async (args, context) => (await import('./services/commands.ts')).runService(args, context),
)

const INSTANCE = defineCommand(
  INSTANCE_NOUN,
  (words, flags) => parseServiceNoun(INSTANCE_NOUN, words, flags),
  async (args, context) => (await import('./services/commands.ts')).runInstance(args, context),
)

const PROMETHEUS = defineCommand(PROMETHEUS_USAGE, parsePrometheusCommand, async (args, context) =>
  (await import('./prometheus/commands.ts')).runPrometheus(args, context),
)

const SERVICES = SERVICE_VERBS.map((verb) => {
  const about = { ...SERVICE_HELP[verb], flags: SERVICE_FLAGS[verb] }
  const spec = defineCommand(
    about,
    (positionals, flags) => parseServiceCommand(verb, positionals, flags),
    async (args, context) => {
      return (await import('./services/commands.ts')).runServiceCommand(args, context)
    },
  )
  // `register` creates the namespace that it names.
  return [verb, spec.isFormer || verb === 'register' ? spec : withNamespaceNames(spec)] as const
})

const ACCESS = ACCESS_COMMAND_NAMES.map((command) => {
  const spec = defineCommand(
    ACCESS_NOUNS[command],
    (positionals, flags) => parseAccessCommand(command, positionals, flags),
    async (args, context) => {
      const { runAccessCommand } = await import('./auth/commands.ts')
      return runAccessCommand(args, context)
    },
  )
  return [command, spec] as const
})

const HEALTH: CommandSpec = {
  usage: 'health',
  summary: 'exit 0 if the server is ready, 1 otherwise',
  details: `  A readiness check for containers and scripts. It also prints any problems.
  --wait SECONDS    wait up to SECONDS for the server to be ready and to respond to
                    DNS queries for five seconds in a row
`,
  flags: { wait: undefined },
  parse(positionals, flags) {
    const wait = Number(flags.get('wait') ?? 0)
    if (positionals.length > 0 || !(wait >= 0)) return 'usage: cairn health [--wait SECONDS]'
    return async (context) => {
      const { awaitHealth, runHealth } = await import('./health.ts')
      return wait === 0 ? runHealth(context) : awaitHealth(wait, context.local.settings, context)
    }
  },
}

const COMPLETION: CommandSpec = {
  usage: 'completion bash|zsh',
  summary: 'print a shell completion script',
  details: `  cairn completion bash >/usr/share/bash-completion/completions/cairn
  eval "$(cairn completion zsh)"      in ~/.zshrc
`,
  verbs: ['bash', 'zsh'],
  flags: { namespace: undefined, group: undefined },
  parse([shell = '', ...rest], flags) {
    // The completion script runs `completion names KIND PREFIX`.
    if (shell === 'names') {
      return async ({ url, write }) => {
        const { fetchCompletions } = await import('./completion-names.ts')
        write((await fetchCompletions(url, rest, flags)).map((name) => `${name}\n`).join(''))
        return 0
      }
    }
    if (rest.length > 0 || (shell !== 'bash' && shell !== 'zsh'))
      return 'usage: cairn completion bash|zsh'
    return async ({ write }) => {
      const { completionScript } = await import('./completion.ts')
      write(completionScript(shell, COMMAND_SPECS))
      return 0
    }
  },
}

/**
 * Definitions of the CLI commands by name, such as `config` and `cluster`. Excludes `server`,
 * `settings`, `backup` and `restore`, which are in `LOCAL_COMMANDS`.
 */
export const COMMAND_SPECS: ReadonlyMap<string, CommandSpec> = new Map<string, CommandSpec>([
  ['service', withNamespaceNames(SERVICE)],
  ['instance', withNamespaceNames(INSTANCE)],
  ['host', HOST],
  ...SERVICES,
  ['canary', withNamespaceNames(CANARY)],
  ['namespace', NAMESPACE],
  ['apply', APPLY],
  ['export', withNamespaceNames(EXPORT)],
  ['unit', UNIT],
  // These verbs work before the namespace exists, and `watch` also while the server is down.
  ['config', withNamespaceNames(CONFIG, 'watch', 'import')],
  ['import', IMPORT],
  ['bridge', BRIDGE],
  ['cache', CACHE],
  ['cluster', CLUSTER],
  ['deploy', DEPLOY],
  ...ACCESS,
  ['webhook', webhookCommand(false)],
  ['notify', webhookCommand(true)],
  ['prometheus', PROMETHEUS],
  ['status', STATUS],
  ['doctor', DOCTOR],
  ['health', HEALTH],
  ['completion', COMPLETION],
])

/** The names of all commands that have a help page. */
export const COMMAND_NAMES: readonly string[] = [
  ...LOCAL_COMMANDS.keys(),
  ...[...COMMAND_SPECS].filter(([, { isFormer }]) => !isFormer).map(([name]) => name),
]

/** Returns the subcommands of a command, including former spellings. */
export function verbsOf(command: string): readonly string[] {
  const { subcommands, verbs = [] } = COMMAND_SPECS.get(command) ?? {}
  return subcommands === undefined ? verbs : Object.keys(subcommands)
}
