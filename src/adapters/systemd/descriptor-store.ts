import type { Notify } from './notify-socket.ts'

/** The number of the first descriptor that systemd passes (sd_listen_fds(3)). */
const FIRST_FD = 3

export interface NamedDescriptor {
  readonly fd: number
  readonly name: string
}

/** Returns the descriptors that systemd has passed to the process `pid`. */
export function passedDescriptors(
  env: Readonly<Record<string, string | undefined>>,
  pid: number,
): readonly NamedDescriptor[] {
  const names = env['LISTEN_FDNAMES']?.split(':') ?? []
  // The variables of a parent process describe descriptors that this process does not have.
  if (env['LISTEN_PID'] !== String(pid) || env['LISTEN_FDS'] !== String(names.length)) return []
  return names.map((name, index) => ({ fd: FIRST_FD + index, name }))
}

/**
 * Adds a descriptor to the unit's file descriptor store. systemd keeps it open across restarts and
 * passes it to the next process, but closes it when the unit stops. The name must have no colon.
 */
export function storeDescriptor(notify: Notify, { fd, name }: NamedDescriptor): void {
  notify(`FDSTORE=1\nFDNAME=${name}`, fd)
}

/** Removes the descriptors with a name from the store. systemd closes them shortly afterwards. */
export function removeDescriptor(notify: Notify, name: string): void {
  notify(`FDSTOREREMOVE=1\nFDNAME=${name}`)
}
