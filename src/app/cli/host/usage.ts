import {
  defineCommand,
  switchFlag,
  YES_FLAG,
  type CommandArgs,
  OUTPUT_FLAG,
  GUARD_FLAGS,
  DRAIN_OWNER_FLAG,
  UNDRAIN_FLAGS,
  type GuardFlag,
} from '../define-command.ts'
import type { CommandUsage } from '../command-types.ts'

export type HostVerb = 'list' | 'show' | 'rules' | 'drain' | 'undrain'
type HostFlag = 'wait' | 'timeout' | 'keep' | 'allow-empty' | 'owner' | 'force' | GuardFlag
export type HostArgs = CommandArgs<HostVerb, HostFlag>

export const HOST_NOUN: CommandUsage<HostVerb, HostFlag> = defineCommand({
  name: 'host',
  summary: 'all instances on one machine, for maintenance',
  flags: OUTPUT_FLAG,
  subcommands: {
    list: { synopsis: '[TEXT]', summary: 'list the hosts whose address contains TEXT' },
    show: { synopsis: 'HOST', summary: 'list the instances on a host' },
    rules: { synopsis: '[HOST]', summary: 'list all drains and overrides, and what ends each' },
    drain: {
      synopsis: 'HOST',
      summary: 'take a host out of DNS and away from Nacos clients, until undrain',
      flags: {
        wait: switchFlag("return only when the host's instances may be stopped"),
        keep: switchFlag('on by default; with --keep=false, later instances get traffic'),
        'allow-empty': switchFlag('accept a host that has no instance now'),
        ...DRAIN_OWNER_FLAG,
        ...GUARD_FLAGS,
        ...YES_FLAG,
      },
    },
    undrain: {
      synopsis: 'HOST',
      summary: 'end your drain of a host; an instance with its own drain stays drained',
      flags: {
        ...UNDRAIN_FLAGS,
        wait: switchFlag(
          'wait until what was healthy before the drain is healthy again; only warn of the rest',
        ),
        ...GUARD_FLAGS,
      },
    },
  },
  notes: [
    {
      verbs: ['show', 'rules', 'drain', 'undrain'],
      text: `  HOST is an address or a host name, as instances have registered it.
`,
    },
    {
      verbs: 'all',
      text: `  The commands cover all namespaces that you may read.
`,
    },
  ],
})
