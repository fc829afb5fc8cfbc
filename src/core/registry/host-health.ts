/** The numbers of healthy and unhealthy instances that should serve on a host. */
export interface HostHealth {
  readonly well: number
  readonly unhealthy: number
}

/**
 * Returns true if every instance that should serve on the host is unhealthy. Drained and offline
 * instances do not count, because somebody took them out of traffic on purpose.
 */
export function isHostDown({ well, unhealthy }: HostHealth): boolean {
  return unhealthy > 0 && well === 0
}
