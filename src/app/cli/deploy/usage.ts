import { BOOLEAN_VALUES, checkFlagValues } from '../flags.ts'
import { parseFloatingAddress } from '../../settings/sections/cluster.ts'
import type { CommandUsage } from '../command-types.ts'

export const DEPLOY_USAGE: CommandUsage = {
  usage: 'deploy HOST ...',
  summary: 'install or update Cairn on other hosts over SSH',
  flags: {
    'dry-run': BOOLEAN_VALUES,
    yes: BOOLEAN_VALUES,
    rollback: BOOLEAN_VALUES,
    cluster: BOOLEAN_VALUES,
    'replace-ca': BOOLEAN_VALUES,
    'floating-address': undefined,
    openssh: BOOLEAN_VALUES,
    settings: undefined,
    node: undefined,
    output: ['table', 'json'],
  },
  details: `  cairn deploy admin@10.0.0.1
  HOST is an SSH destination on which you are root or can use sudo. The host needs Linux
  with systemd and glibc, but no internet access. It receives this Cairn version.

  Hosts are updated one at a time. If a server does not become ready after its update, it
  is rolled back and the remaining hosts are skipped.

  --dry-run          show the plan without changing anything
  --yes              skip the confirmation; required without a terminal
  --cluster          make the hosts a cluster of three or five, or add the new ones to it
  --floating-address ADDRESS|off
                     give the cluster a floating address for DNS; name all its members
  --replace-ca       replace the CA of the cluster; name all its members
  --settings FILE    cairn.toml for new servers; existing servers keep their settings
  --rollback         restore the previously installed version
  --openssh          always connect with the ssh program. By default it is used only when
                     needed, such as for ProxyCommand or a hardware security key (FIDO)
  --node FILE        Node.js binary for Linux hosts, if this host is a Mac or has another CPU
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
  flags: ReadonlyMap<string, string>,
): DeployArgs | string {
  const error = checkFlagValues(DEPLOY_USAGE.flags, flags)
  if (error !== undefined) return error
  if (hosts.length === 0) return USAGE
  const duplicate = hosts.find((host, index) => hosts.indexOf(host) !== index)
  if (duplicate !== undefined) return `${duplicate} is listed twice`
  const isOn = (name: string): boolean => flags.get(name) === 'true'
  const isCluster = isOn('cluster')
  if (isCluster && (hosts.length < 3 || hosts.length % 2 === 0)) {
    return 'a cluster needs three or five servers: cairn deploy --cluster HOST HOST HOST'
  }
  if (isCluster && isOn('rollback')) return '--cluster and --rollback cannot be combined'
  const replacesCa = isOn('replace-ca')
  if (replacesCa && (isCluster || isOn('rollback'))) {
    return '--replace-ca cannot be combined with --cluster or --rollback'
  }
  const floating = flags.get('floating-address')
  const floatingAddress = floating === 'off' ? floating : parseFloatingAddress(floating ?? '')
  if (floating !== undefined && floatingAddress === undefined) {
    return '--floating-address must be an address such as 10.0.0.53, or off'
  }
  if (floating !== undefined && isOn('rollback')) {
    return '--floating-address and --rollback cannot be combined'
  }
  return {
    hosts,
    floatingAddress,
    replacesCa,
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
