import type { CommandHelp } from './local-command-help.ts'
import type { Flags } from './flags.ts'
import type { ServerList } from '../remote/server-list.ts'
import type { EffectiveSetting, Env } from '../settings/read.ts'
import type { Settings } from '../settings/settings.ts'

/** The settings loaded on the host where the command runs. */
export interface LocalSettings {
  readonly settings: Settings
  readonly rows: readonly EffectiveSetting[]
  /** Path of the settings file that was read, if any. */
  readonly file: string | undefined
}

/**
 * The server URL, DNS zone and I/O functions available to a CLI command that calls a running
 * server.
 */
export interface ClientCommandContext {
  /**
   * The URL of the running server, from `--server` or the settings, including an access key. The
   * server writes a new key at each start, so long-running commands must read this property again.
   */
  readonly url: string
  /** Set if `--server` lists several members. `url` is then the member in use. */
  readonly servers?: ServerList | undefined
  /** The first zone in the `dns.zone` setting, under which services have their DNS names. */
  readonly zone: string
  readonly write: (text: string) => void
  /**
   * Writes a human-readable message to stderr, so that programs reading the output do not see it.
   */
  readonly writeStderr: (text: string) => void
  /**
   * Resolves to true on SIGINT or SIGTERM. After this call, those signals no longer end the
   * process.
   */
  readonly waitForSignal: () => Promise<true>
  /** Asks the user for a line. Absent without a terminal. */
  readonly ask?: ((question: string) => Promise<string>) | undefined
}

/**
 * Everything passed to a CLI command when it runs: the server URL, I/O functions and the settings
 * of the local host.
 */
export interface CommandContext extends ClientCommandContext {
  readonly local: LocalSettings
  /** False if `url` is a guess: no server is named, and none is installed on this host. */
  readonly isServerKnown: boolean
}

/** Runs a parsed command and resolves to its exit code. */
export type CommandJob = (context: CommandContext) => Promise<number>

export interface FlagSpec {
  /** The placeholder of the value in the help. Empty for a switch. */
  readonly value: string
  readonly text: string
  readonly choices?: readonly string[]
}
export type FlagSpecs = Readonly<Record<string, FlagSpec>>

export interface Subcommand {
  /** The positional arguments. Those in brackets are optional, and `...` repeats the last. */
  readonly synopsis: string
  /** Absent for a former spelling, which help and completion omit. */
  readonly summary?: string
  readonly flags?: FlagSpecs
  /** The flags of which at least one is required. */
  readonly needsOneOf?: readonly string[]
}

/** The definition of a CLI command that calls a running server. */
export interface CommandSpec extends CommandHelp {
  /** The allowed subcommands, if the first argument is one of a fixed set. */
  readonly verbs?: readonly string[]
  readonly flags: Flags
  /** `defineNoun` sets this property and the next two. */
  readonly subcommands?: Readonly<Record<string, Subcommand>>
  readonly commonFlags?: FlagSpecs
  readonly verbHelp?: ReadonlyMap<string, CommandHelp>
  /** True for a former spelling, which help and completion omit. */
  readonly isFormer?: boolean
  /**
   * Parses the arguments after the command name. Returns a function that runs the command, or an
   * error message if the arguments are invalid.
   */
  parse(args: readonly string[], flags: ReadonlyMap<string, string>, env: Env): CommandJob | string
}

/** The parts of a command's definition that help and shell completion use. */
export type CommandUsage = Omit<CommandSpec, 'parse'>
