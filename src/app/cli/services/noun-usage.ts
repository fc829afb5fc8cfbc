import { POLICY_KEYS } from '../../../core/registry/policy-keys.ts'
import { NAME_STATUSES } from '../../../core/routing/status-reasons.ts'
import { isOn, BOOLEAN_VALUES, type FlagValues } from '../flags.ts'
import {
  choiceFlag,
  defineCommand,
  NOT_ASKED_FLAG,
  formatTerm,
  parseArguments,
  SCOPE_FLAGS,
  switchFlag,
  valueFlag,
  YES_FLAG,
  OUTPUT_FLAG,
  GUARD_FLAGS,
  DRAIN_OWNER_FLAG,
  UNDRAIN_FLAGS,
  WAIT_FLAG,
} from '../define-command.ts'
import {
  CHECK_HELP,
  INSTANCE_SCOPE,
  TARGET,
  type InstanceFlag,
  type ServiceNounFlag,
  parseServiceArguments,
  type ServiceArgs,
  type ServiceFlag,
} from './usage.ts'
import { parseWatchCommand, WATCH_FLAGS, type WatchArgs, type WatchFlag } from './watch-usage.ts'
import type { CommandUsage } from '../command-types.ts'

type CommonVerb = 'list' | 'add' | 'set' | 'delete'
export type ServiceNounVerb = CommonVerb | 'show'
export type InstanceVerb = CommonVerb | 'drain' | 'undrain'

const POLICY_HELP = Object.entries(POLICY_KEYS)
  .map(([name, { example, description }]) => formatTerm(`  ${name}=${example}`, description))
  .join('')

const DRY_RUN_FLAG = { 'dry-run': switchFlag('show what would be deleted, and the risks') }
const CHECK_FLAG = { check: valueFlag('CHECK', 'the same as check=CHECK') }

export const SERVICE_NOUN: CommandUsage<ServiceNounVerb | 'watch', ServiceNounFlag | WatchFlag> =
  defineCommand({
    name: 'service',
    summary: 'services with their TTL, routing and health check',
    subcommands: {
      list: {
        synopsis: '[PATTERN]',
        summary: 'list the services of all namespaces and groups, problems first',
        flags: {
          status: valueFlag('STATUS,...', `only these of ${NAME_STATUSES.join(', ')}`),
          ...NOT_ASKED_FLAG,
          limit: valueFlag('NUMBER', 'default: 100 on a terminal, otherwise all'),
        },
      },
      show: {
        synopsis: 'SERVICE',
        summary: 'show names, status, policy, instances and check results',
      },
      add: { synopsis: 'NAME [KEY=VALUE...]', summary: 'create a service', flags: CHECK_FLAG },
      set: {
        synopsis: 'SERVICE KEY=VALUE...',
        summary: 'change the named keys of a service',
        flags: {
          ...CHECK_FLAG,
          cluster: valueFlag('NAME', 'set the check of this cluster only'),
          ...WAIT_FLAG,
          ...GUARD_FLAGS,
          ...YES_FLAG,
        },
      },
      delete: {
        synopsis: 'SERVICE',
        summary: 'delete a service and its persistent instances',
        flags: { ...DRY_RUN_FLAG, ...WAIT_FLAG, ...GUARD_FLAGS, ...YES_FLAG },
      },
      watch: {
        synopsis: 'NAME...',
        summary: 'keep the instances of DNS names in files, as for an upstream of nginx',
        flags: WATCH_FLAGS,
        refuses: ['namespace', 'group', 'output'],
      },
    },
    flags: { ...SCOPE_FLAGS, ...OUTPUT_FLAG },
    notes: [
      {
        verbs: ['show', 'set', 'delete'],
        text: `  SERVICE is a service name or a DNS name.
`,
      },
      {
        verbs: ['list'],
        text: `  PATTERN matches any part of a name, and * matches any text.
`,
      },
      {
        verbs: ['add', 'set'],
        text: `  The keys of add and set, where KEY= removes a value:
${POLICY_HELP}  names.LABEL=version=v2        an extra DNS name with its own route
  check=CHECK                   the health check
  protect_threshold=0.5         Nacos' protect threshold, from 0 to 1
  metadata.KEY=VALUE            other metadata
  Separate the selectors of a route, and the parts of a split, with ;
`,
      },
      {
        verbs: ['add', 'set'],
        text: CHECK_HELP,
      },
    ],
  })

const VALUES = {
  weight: valueFlag('NUMBER', 'relative share of traffic, from 0 to 10000'),
  standby: choiceFlag(BOOLEAN_VALUES, 'gets traffic only while no other instance is healthy'),
  metadata: valueFlag('KEY=VALUE,...', ''),
}
const EDITS = ['weight', 'enabled', 'standby', 'metadata'] as const

export const INSTANCE_NOUN: CommandUsage<InstanceVerb, InstanceFlag> = defineCommand({
  name: 'instance',
  summary: 'the addresses of a service, with weights and drains',
  subcommands: {
    list: {
      synopsis: '[SERVICE]',
      summary: 'list the instances of a service, or all unhealthy instances',
      flags: { unhealthy: switchFlag('only unhealthy and pending ones; needs no SERVICE') },
    },
    add: {
      synopsis: TARGET,
      summary: 'add a persistent instance, which gets traffic once it passes a check',
      flags: {
        ...VALUES,
        check: valueFlag('CHECK', 'set the check of the whole service; none if it has no TCP port'),
        ...GUARD_FLAGS,
      },
    },
    set: {
      synopsis: TARGET,
      summary: 'change only the named values, overriding those of the client',
      flags: {
        ...VALUES,
        metadata: valueFlag('KEY=VALUE,...', 'KEY= removes a key'),
        enabled: choiceFlag(
          BOOLEAN_VALUES,
          'false hides it from DNS and Nacos clients, also after a restart',
        ),
        for: valueFlag('90m|8h|7d', 'undo the change after this time'),
        address: switchFlag('also change later instances at this address, for 7 days by default'),
        reset: switchFlag('restore the registered values'),
        ...WAIT_FLAG,
        ...GUARD_FLAGS,
        ...YES_FLAG,
      },
      needsOneOf: [...EDITS, 'reset'],
    },
    delete: {
      synopsis: TARGET,
      summary: 'remove an instance, unless a connected gRPC client holds it',
      flags: {
        persistent: switchFlag('remove only a persistent instance'),
        ...DRY_RUN_FLAG,
        ...WAIT_FLAG,
        ...GUARD_FLAGS,
        ...YES_FLAG,
      },
    },
    drain: {
      synopsis: TARGET,
      summary: 'take an instance out of DNS and away from Nacos clients, until undrain',
      flags: {
        nacos: switchFlag('on by default; --nacos=false leaves it to Nacos clients'),
        wait: switchFlag('return only when the instance may be stopped'),
        ...DRAIN_OWNER_FLAG,
        ...GUARD_FLAGS,
        ...YES_FLAG,
      },
    },
    undrain: {
      synopsis: TARGET,
      summary: 'check a drained instance, and end your drain of it',
      flags: {
        ...UNDRAIN_FLAGS,
        ...GUARD_FLAGS,
      },
    },
  },
  flags: INSTANCE_SCOPE,
  notes: [
    {
      verbs: 'all',
      text: `  SERVICE is a service name or a DNS name.
`,
    },
    {
      verbs: ['add', 'set', 'delete', 'drain', 'undrain'],
      text: `  :PORT means this host's address on the route to the server.
`,
    },
    {
      verbs: ['add'],
      text: CHECK_HELP,
    },
  ],
})

/** Parses the arguments of `cairn service` or `cairn instance`, or returns an error message. */
export function parseServiceNoun<Verb extends string>(
  noun: CommandUsage<Verb>,
  words: readonly string[],
  flags: FlagValues<ServiceFlag>,
): ServiceArgs<Verb> | string {
  const takesKeys =
    noun.name === 'service' && ['add', 'set'].includes(words[0] ?? '') && words.length > 1
  const keys = takesKeys && flags.has('check') ? [`check=${flags.get('check')}`] : []
  const args = parseArguments(noun, [...words, ...keys], flags)
  if (typeof args === 'string') return args
  if (noun.name === 'instance' && args.positionals.length === 0 && !isOn(flags, 'unhealthy')) {
    return 'usage: cairn instance list SERVICE, or cairn instance list --unhealthy'
  }
  if (isOn(flags, 'reset') && EDITS.some((flag) => flags.has(flag))) {
    return '--reset cannot be combined with new values'
  }
  return parseServiceArguments({ ...args, flags }, noun.name === 'service')
}

/** Parses the arguments of `cairn service`, or returns an error message. */
export function parseService(
  words: readonly string[],
  flags: FlagValues<ServiceFlag | WatchFlag | 'output'>,
): ServiceArgs<ServiceNounVerb> | WatchArgs | string {
  // The other subcommands take one name, and then keys or an address.
  const args = parseServiceNoun(
    SERVICE_NOUN,
    words[0] === 'watch' ? words.slice(0, 2) : words,
    flags,
  )
  if (typeof args === 'string') return args
  const { verb } = args
  return verb === 'watch' ? parseWatchCommand(words.slice(1), flags) : { ...args, verb }
}
