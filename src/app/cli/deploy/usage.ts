import { BOOLEAN_VALUES, checkFlagValues } from '../flags.ts'
import type { CommandUsage } from '../command-types.ts'

export const DEPLOY_USAGE: CommandUsage = {
  usage: 'deploy HOST ...',
  summary: 'install or update Cairn on other machines, over ssh',
  flags: {
    'dry-run': BOOLEAN_VALUES,
    yes: BOOLEAN_VALUES,
    rollback: BOOLEAN_VALUES,
    cluster: BOOLEAN_VALUES,
    openssh: BOOLEAN_VALUES,
    settings: undefined,
    node: undefined,
    output: ['table', 'json'],
  },
  details: `  cairn deploy admin@10.0.0.1
  HOST is what you type after ssh. You need root there, or sudo. The machine needs Linux
  with systemd, such as Debian 12, and no internet. It gets the version that you run here.

  Machines are updated one after the other. A server that does not get ready with the new
  version gets its old one back, and the others are left as they are.

  --dry-run          show what would be done, and change nothing
  --yes              do not ask; needed where there is no terminal
  --cluster          make a cluster of three or five new servers
  --settings FILE    a cairn.toml for new servers; others keep their own
  --rollback         return to the version that was installed before
  --openssh          always connect with the program ssh; without it, only where it is
                     needed, say for a ProxyCommand or a key on a stick (FIDO)
  --node FILE        the program node for machines with another kind of processor
  -o, --output table|json
`,
}

/** The parsed arguments of `cairn deploy`. */
export interface DeployArgs {
  readonly hosts: readonly string[]
  readonly isDryRun: boolean
  readonly isConfirmed: boolean
  readonly isRollback: boolean
  readonly isCluster: boolean
  readonly isOpenSsh: boolean
  readonly settings: string | undefined
  readonly node: string | undefined
  readonly isJson: boolean
}

const USAGE = 'usage: cairn deploy admin@10.0.0.1'

/** Parses the arguments of `cairn deploy`. Returns an error message if they are invalid. */
export function parseDeployCommand(
  hosts: readonly string[],
  flags: ReadonlyMap<string, string>,
): DeployArgs | string {
  const error = checkFlagValues(DEPLOY_USAGE.flags, flags)
  if (error !== undefined) return error
  if (hosts.length === 0) return USAGE
  const duplicate = hosts.find((host, index) => hosts.indexOf(host) !== index)
  if (duplicate !== undefined) return `${duplicate} is named twice`
  const isOn = (name: string): boolean => flags.get(name) === 'true'
  const isCluster = isOn('cluster')
  if (isCluster && (hosts.length < 3 || hosts.length % 2 === 0)) {
    return 'a cluster has three or five servers: cairn deploy --cluster HOST HOST HOST'
  }
  if (isCluster && isOn('rollback')) return 'one at a time: --cluster or --rollback'
  return {
    hosts,
    isDryRun: isOn('dry-run'),
    isConfirmed: isOn('yes'),
    isRollback: isOn('rollback'),
    isCluster,
    isOpenSsh: isOn('openssh'),
    settings: flags.get('settings'),
    node: flags.get('node'),
    isJson: flags.get('output') === 'json',
  }
}
