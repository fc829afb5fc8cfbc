/** Information about a deployment target, as reported by the `look` action of systemd/deploy.sh. */
export interface RemoteHostInfo {
  readonly system: string
  /** The CPU architecture as `uname -m` prints it. */
  readonly machine: string
  /** The minor version of glibc (36 for 2.36), or 0 for another C library. */
  readonly glibc: number
  /** The host's clock in seconds since the Unix epoch. */
  readonly clock: number
  /** Free space in MB on the file system where Cairn is installed. */
  readonly freeMb: number
  /** Free space in MB on the file system of the data directory. */
  readonly dataMb: number
  readonly addresses: readonly string[]
  readonly hasSystemd: boolean
  /** The installed Cairn version and build, or undefined if Cairn is not installed. */
  readonly installed: string | undefined
  /**
   * The version and file size of the installed Node binary. Compared with the local binary to
   * decide whether Node must be uploaded.
   */
  readonly node: string | undefined
  /** The previous version, which `--rollback` would restore. */
  readonly before: string | undefined
  /** True if a rollback has replaced the version `before`. */
  readonly isRolledBack: boolean
  /** The name of the Debian package that installed Cairn, if any. */
  readonly debianPackage: string | undefined
  /** The name of the RPM that installed Cairn, if any. */
  readonly rpmPackage: string | undefined
  readonly hasApt: boolean
  readonly hasTar: boolean
  readonly hasSettings: boolean
  readonly isMember: boolean
  readonly hasEtcd: boolean
  readonly hasKeepalived: boolean
  /** True if the host takes part in a floating address. */
  readonly runsKeepalived: boolean
  readonly isActive: boolean
  readonly sockets: readonly BoundSocket[]
}

/** A socket address that is bound on a host. */
export interface BoundSocket {
  readonly kind: 'tcp' | 'udp'
  readonly address: string
  readonly port: number
}

/**
 * Parses the output of the deploy script's `look` action. Returns undefined if the output is
 * truncated.
 */
export function parseHostInfo(text: string): RemoteHostInfo | undefined {
  const lines = text.trimEnd().split('\n')
  if (lines.at(-1) !== 'end') return undefined
  const rows = lines.map((line): readonly [string, string] => {
    const at = line.indexOf('=')
    return [line.slice(0, Math.max(at, 0)), line.slice(at + 1)]
  })
  const fields = new Map(rows)
  const field = (name: string): string | undefined => fields.get(name) || undefined
  return {
    system: field('system') ?? 'Linux',
    machine: field('machine') ?? '',
    glibc: Number(/^glibc 2\.(\d+)/.exec(field('libc') ?? '')?.[1] ?? 0),
    clock: Number(field('clock')),
    freeMb: Number(field('free_mb')),
    dataMb: Number(field('data_mb')),
    addresses: (field('addresses') ?? '').split(' ').filter((address) => address !== ''),
    hasSystemd: fields.has('systemd'),
    installed: field('installed'),
    node: field('node'),
    before: field('before'),
    isRolledBack: fields.has('rolled_back'),
    debianPackage: field('package'),
    rpmPackage: field('rpm'),
    hasApt: !fields.has('no_apt-get'),
    hasTar: !fields.has('no_tar'),
    hasSettings: fields.has('settings'),
    isMember: fields.has('member'),
    hasEtcd: fields.has('etcd'),
    hasKeepalived: fields.has('keepalived'),
    runsKeepalived: fields.has('floating'),
    isActive: field('service') === 'active',
    sockets: rows.flatMap(([name, value]) => (name === 'socket' ? parseSocket(value) : [])),
  }
}

/** Parses a socket in /proc/net notation. For example, `udp 3500007F:0035` is 127.0.0.53:53. */
function parseSocket(text: string): readonly BoundSocket[] {
  const [, kind, address = '', port = ''] = /^(tcp|udp) ([\dA-F]+):([\dA-F]{4})$/.exec(text) ?? []
  if (kind !== 'tcp' && kind !== 'udp') return []
  return [{ kind, address: addressOf(address), port: Number.parseInt(port, 16) }]
}

/** Decodes a /proc/net address, which consists of little-endian 32-bit words in hex. */
function addressOf(hex: string): string {
  const bytes = (hex.match(/.{8}/g) ?? []).flatMap((word) =>
    (word.match(/../g) ?? []).toReversed().map((byte) => Number.parseInt(byte, 16)),
  )
  if (bytes.length === 4) return bytes.join('.')
  if (bytes.every((byte) => byte === 0)) return '::'
  return bytes.slice(0, -1).every((byte) => byte === 0) && bytes.at(-1) === 1 ? '::1' : hex
}
