// The durations that the members of a cluster rely on together. `timing.test.ts` checks the
// relations between them. A duration that concerns only one class stays in that class's file.

// Contact between members

/** Interval at which each member broadcasts a liveness report. */
export const REPORT_INTERVAL_MS = 2_000
/** Time without contact after which a member is suspect. */
export const SUSPECT_MS = 5_000
/** Time without contact after which a member is dead. */
export const DEAD_MS = 10_000
/**
 * Liveness reports omit peer processes that have not been seen for this long. The records of such a
 * process carry their own age.
 */
export const SIGHTING_AGE_MAX_MS = 60_000
/**
 * How long a member must stay in contact with a majority of the cluster before it may expire
 * instances on behalf of other members.
 */
export const STABLE_MS = 10_000
/** A member that hears no majority for this long may also be cut off from its clients. */
export const CUT_OFF_MS = 4_000
/** By this time, the connections that a cut has broken have timed out. */
export const CUT_OFF_MAX_MS = 60_000
/** After a change of owners, the members may disagree for this long on who owns a service. */
export const OWNERS_SETTLE_MS = 25_000
/**
 * A member that runs for this long without a stall can decide the health of its instances. An unfit
 * member takes its services back only after this time without a cause, so ownership cannot flap.
 */
export const FIT_MS = 60_000

// Stalls

/** A longer gap between two ticks is a stall, in which the server has read no request. */
export const TICK_GAP_MAX_MS = 500
/**
 * Requests that may have waited longer than this are rejected, because Nacos clients time out after
 * 3 s.
 */
export const REQUEST_WAIT_MAX_MS = 2_500
/** After a process stall longer than this, the member must reload its state from its peers. */
export const RELOAD_STALL_MS = 3_000
/**
 * Peers' status reports are ignored for this long after a process stall, because they were queued
 * during the stall and their senders may have died since.
 */
export const QUEUED_REPORTS_MS = 1_000
/** A client may still answer for this long after a stall that has made it choose another member. */
export const LEAVING_MS = 5_000

// Loading and replication

/** Interval at which unanswered page requests are repeated. */
export const LOAD_RETRY_MS = 1_000
/**
 * How long to wait for slow peers once enough records have been loaded. Loading has enough when one
 * fully synced peer, or every peer believed alive, has sent all its records.
 */
export const LOAD_GRACE_MS = 1_000
/**
 * Time after which loading ends with the records received so far, if no fully synced peer has
 * replied, or if a peer has stopped between two pages.
 */
export const LOAD_TIMEOUT_MS = 10_000
/**
 * Time after which this member assumes that it has all Distro records, if no peer could supply a
 * complete set.
 */
export const WARMUP_MS = 60_000
/** Interval at which members compare their records. */
export const ANTI_ENTROPY_MS = 5_000
/** How long tombstones are kept. */
export const TOMBSTONE_TTL_MS = 3_600_000
/**
 * A record older than this is not trusted after a downtime or partition. Its instance may have been
 * deregistered meanwhile, and peers may already have dropped the tombstone.
 */
export const STALE_RECORD_MS: number = TOMBSTONE_TTL_MS / 2
/** Interval at which a member records on disk that it is running. */
export const ALIVE_INTERVAL_MS = 60_000
/** Time without a heartbeat after which peers may legitimately have expired an instance. */
export const EXPIRED_AGE_MS = 60_000
/**
 * After a long partition, old instances are removed unless a peer confirms them. Instances with a
 * heartbeat within this time are exempt.
 */
export const RECENT_HEARTBEAT_MS = 60_000
/**
 * A heartbeat that arrives this soon after a deregistration is assumed to have been sent before it,
 * and does not recreate the instance.
 */
export const DEREGISTER_GRACE_MS = 60_000

// Heartbeats and expiry

/**
 * How long an instance's heartbeat keeps being included in the status reports sent to peers. It is
 * sent repeatedly because reports may be lost.
 */
export const HEARTBEAT_REPEAT_MS = 6_000
/** A heartbeat is in this many reports, even if a stall delays them. */
export const HEARTBEAT_REPEATS: number = HEARTBEAT_REPEAT_MS / REPORT_INTERVAL_MS
/**
 * Maximum delay until a heartbeat received by another member is reported to this one, allowing for
 * one lost report.
 */
export const REPORT_DELAY_MS = 8_000
/** The Java 1.x client waits 50 s for a heartbeat's response before it tries another member. */
export const ROAMING_WAIT_MAX_MS = 55_000
/** Tolerated difference between two members' measurements of the time since a heartbeat. */
export const HEARTBEAT_SKEW_MS = 3_000
/**
 * The member that owns a service normally decides when its instances expire. Other members wait
 * this much longer before they expire an instance themselves.
 */
export const NON_OWNER_DELAY_MS = 15_000
/** Live updates from peers are rejected if the record would expire within this time. */
export const EXPIRY_MARGIN_MS = 5_000
/** Peers still know of any end of a connection whose record was received within this time. */
export const CONFIRMED_MS: number = EXPIRED_AGE_MS - EXPIRY_MARGIN_MS
/**
 * How long this member keeps including an "instance is unhealthy" decision in its periodic status
 * reports to peers.
 */
export const UNHEALTHY_REPEAT_MS = 20_000
/** The same for an "instance is removed" decision. */
export const REMOVED_REPEAT_MS = 10_000

// Moving clients

/**
 * How long the instances of a departed connection stay healthy. The Java client registers again
 * within 3 s, and the Python client within 30 s.
 */
export const DEPARTED_MS = 40_000
/** A wave ends this long after its last registration. The Python client registers every 30 s. */
export const WAVE_QUIET_MS = 45_000
/** The most time that waves add to an instance's timeout, which makes five minutes in all. */
export const WAVE_EXTENSION_MAX_MS = 240_000
