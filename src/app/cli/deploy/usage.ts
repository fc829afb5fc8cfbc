import { parseFloatingAddress } from '../../settings/sections/cluster.ts'
import type { CommandUsage } from '../command-types.ts'
import { isOn, type FlagValues } from '../flags.ts'
import {
  OUTPUT_FLAG,
  defineCommand,
  parseArguments,
  switchFlag,
  valueFlag,
} from '../define-command.ts'

type DeployFlag =
  | 'dry-run'
  | 'yes'
  | 'rollback'
  | 'cluster'
  | 'replace-ca'
  | 'floating-address'
  | 'openssh'
  | 'settings'
  | 'node'

export const DEPLOY_USAGE: CommandUsage<string, DeployFlag> = defineCommand({
  name: 'deploy',
  synopsis: 'HOST...',
  summary: 'install or update Cairn on other hosts over SSH',
  flags: {
    'dry-run': switchFlag('show the plan without changing anything'),
    yes: switchFlag('skip the confirmation; required without a terminal'),
    cluster: switchFlag('make the hosts a cluster of three or five, or add the new ones to it'),
    'floating-address': valueFlag(
      'ADDRESS|off',
      'give the cluster a floating address for DNS; name all its members',
    ),
    'replace-ca': switchFlag('replace the CA of the cluster; name all its members'),
    settings: valueFlag('FILE', 'cairn.toml for new servers; existing servers keep their settings'),
    rollback: switchFlag('restore the previously installed version'),
    openssh: switchFlag(
      'always use the ssh program, not only for ProxyCommand, a FIDO key or the like',
    ),
    node: valueFlag(
      'FILE',
      'Node.js binary for Linux hosts, if this host is a Mac or has another CPU',
    ),
    ...OUTPUT_FLAG,
  },
  notes: `  HOST is an SSH destination, such as admin@10.0.0.1, on which you are root or
  can use sudo. The host needs Linux with systemd and glibc, but no internet
  access. It receives this Cairn version.

  Hosts are updated one at a time. If a server does not become ready after its
  update, it is rolled back and the remaining hosts are skipped.
`,
})

/** The parsed arguments of `cairn deploy`. */
export interface DeployArgs {
  readonly hosts: readonly string[]
  readonly isDryRun: boolean
  readonly isConfirmed: boolean
  readonly isRollback: boolean
  readonly isCluster: boolean
  readonly replacesCa: boolean
  /** An IP address or `off`. Undefined leaves the floating address as it is. */
  readonly floatingAddress: string | undefined
  readonly isOpenSsh: boolean
  readonly settings: string | undefined
  readonly node: string | undefined
  readonly isJson: boolean
}

const USAGE = 'usage: cairn deploy admin@10.0.0.1'

/** Parses the arguments of `cairn deploy`. Returns an error message if they are invalid. */
export function parseDeployCommand(
  hosts: readonly string[],
  flags: FlagValues<DeployFlag>,
): DeployArgs | string {
  if (hosts.length === 0) return USAGE
  const args = parseArguments(DEPLOY_USAGE, hosts, flags)
  if (typeof args === 'string') return args
  const duplicate = hosts.find((host, index) => hosts.indexOf(host) !== index)
  if (duplicate !== undefined) return `${duplicate} is listed twice`
  const isCluster = isOn(flags, 'cluster')
  if (isCluster && (hosts.length < 3 || hosts.length % 2 === 0)) {
    return 'a cluster needs three or five servers: cairn deploy --cluster HOST HOST HOST'
  }
  if (isCluster && isOn(flags, 'rollback')) return '--cluster and --rollback cannot be combined'
  const replacesCa = isOn(flags, 'replace-ca')
  if (replacesCa && (isCluster || isOn(flags, 'rollback'))) {
    return '--replace-ca cannot be combined with --cluster or --rollback'
  }
  const floating = flags.get('floating-address')
  const floatingAddress = floating === 'off' ? floating : parseFloatingAddress(floating ?? '')
  if (floating !== undefined && floatingAddress === undefined) {
    return '--floating-address must be an address such as 10.0.0.53, or off'
  }
  if (floating !== undefined && isOn(flags, 'rollback')) {
    return '--floating-address and --rollback cannot be combined'
  }
  return {
    hosts,
    floatingAddress,
    replacesCa,
    isDryRun: isOn(flags, 'dry-run'),
    isConfirmed: isOn(flags, 'yes'),
    isRollback: isOn(flags, 'rollback'),
    isCluster,
    isOpenSsh: isOn(flags, 'openssh'),
    settings: flags.get('settings'),
    node: flags.get('node'),
    isJson: args.output === 'json',
  }
}
