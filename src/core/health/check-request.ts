/**
 * Most checks run when their schedule says so. Whoever needs a result sooner makes a request, and
 * states its reason. `planRequest` says what becomes of the request. No plan exceeds the limits on
 * the rate and the number of checks.
 */

/**
 * A release does not hurry a check this soon after the previous one. Otherwise several commands
 * together would meet `fall` within one short hiccup of the instance.
 */
const RELEASE_GAP_MS = 800

/** A request to check an instance out of turn. All times are monotonic. */
export type CheckRequest =
  /** A decision on roles waits for the result of a check that starts at or after `since`. */
  | { readonly reason: 'role_decision'; readonly since: number }
  /** A database's role may have changed at `since`, but no decision waits for the result. */
  | { readonly reason: 'role_change'; readonly since: number }
  /** A release or the end of a drain has found that the instance's health may be outdated. */
  | { readonly reason: 'release' }
  /**
   * A member wants to know whether this one reaches the instance. The result does not count here,
   * unless the instance is a database, which every member checks.
   */
  | { readonly reason: 'opinion' }
  /** The instance's health may be about to change, and the next result is needed at `dueAt`. */
  | { readonly reason: 'confirmation'; readonly dueAt: number }
  /** The server has closed the held connection, so its process may have ended. */
  | { readonly reason: 'hang_up' }

export interface RequestFacts {
  readonly now: number
  /** When the instance's latest check started. */
  readonly startedAt: number
  /** When its next check is scheduled. */
  readonly dueAt: number
  readonly isRunning: boolean
  /** Whether a check for an opinion is waiting in the queue. */
  readonly isOpinionQueued: boolean
}

export type RequestPlan =
  /** Another check serves the request. */
  | { readonly action: 'none' }
  /**
   * An extra check starts now, and a running one is abandoned without a result. If a limit is
   * reached, nothing happens. The caller asks again, or makes do with the schedule.
   */
  | { readonly action: 'start' }
  /** An extra check waits in the queue, like a check that is due. */
  | { readonly action: 'queue' }
  /** The next scheduled check moves forward, and the schedule continues from there. */
  | { readonly action: 'move'; readonly dueAt: number }

const NONE: RequestPlan = { action: 'none' }

export function planRequest(request: CheckRequest, facts: RequestFacts): RequestPlan {
  switch (request.reason) {
    case 'role_decision':
      return startUnlessChecked(request.since, facts)
    case 'role_change':
      return facts.isRunning ? NONE : startUnlessChecked(request.since, facts)
    case 'release':
      return facts.isRunning ? NONE : startUnlessChecked(facts.now - RELEASE_GAP_MS, facts)
    case 'opinion':
      return facts.isOpinionQueued ? NONE : { action: 'queue' }
    case 'confirmation':
      return moveForward(request.dueAt, facts)
    case 'hang_up':
      // A running check either fails, or leaves a new connection that ends with the process too.
      return facts.isRunning ? NONE : moveForward(facts.now, facts)
  }
}

function startUnlessChecked(since: number, { startedAt }: RequestFacts): RequestPlan {
  return startedAt >= since ? NONE : { action: 'start' }
}

function moveForward(dueAt: number, facts: RequestFacts): RequestPlan {
  return dueAt >= facts.dueAt ? NONE : { action: 'move', dueAt: Math.max(dueAt, facts.now) }
}
