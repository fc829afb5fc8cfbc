export interface DeletionOutcome<Stopped> {
  /** The gray releases that were stopped, even if a later step failed. */
  readonly stopped: readonly Stopped[]
  readonly failure?: { readonly error: unknown }
}

/**
 * Stops gray releases one by one and then deletes. The server deletes only formal releases, and
 * would keep serving the gray ones. Throws only if nothing was stopped before the failure.
 */
export async function stopThenDelete<Release, Stopped>(
  releases: readonly Release[],
  stop: (release: Release) => Promise<readonly Stopped[]>,
  remove: () => Promise<void>,
): Promise<DeletionOutcome<Stopped>> {
  const stopped: Stopped[] = []
  try {
    for (const release of releases) stopped.push(...(await stop(release)))
    await remove()
    return { stopped }
  } catch (error) {
    if (stopped.length === 0) throw error
    return { stopped, failure: { error } }
  }
}
