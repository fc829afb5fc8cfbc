import { type InstanceReason, INSTANCE_REASONS, type NoCnameCause } from '../../routing/reasons.ts'
import { LOCALITY_SCOPE, type SectionSelection } from '../selection/selection.ts'
import { countCnames, hasCnames } from '../selection/cnames.ts'
import { equalsTableText } from '../selection/sections.ts'
import type { Selectors } from '../selection/selectors.ts'
import { TYPE } from '../protocol.ts'
import {
  ROW,
  ROW_CLOSED,
  ROW_EXCLUDED,
  ROW_FAMILY,
  ROW_FAILOVER,
  SECTION,
  SECTION_FLAG,
  SERVICE,
} from '../table/layout.ts'
import {
  isReturnedByDns,
  isCandidate,
  isHealthy,
  INSTANCE_STATUS,
} from '../../routing/instance-status.ts'

/**
 * Entries of `INSTANCE_REASONS` up to this index are reasons for including an instance in an
 * answer. Later entries are reasons for omitting it.
 */
const LAST_INCLUDED: number = INSTANCE_REASONS.indexOf('fail_open')

/** Returns a reason's numeric code, which the query path uses instead of the string. */
function codeOf(reason: InstanceReason): number {
  return INSTANCE_REASONS.indexOf(reason)
}

export function isInclusionReason(reason: number): boolean {
  return reason <= LAST_INCLUDED
}

const HEALTHY = codeOf('healthy')
const LEAVING = codeOf('leaving')
const PROTECT_THRESHOLD = codeOf('protect_threshold')
const FAIL_OPEN = codeOf('fail_open')
const OTHER_CLUSTER = codeOf('other_cluster')
const OTHER_PROTOCOL = codeOf('other_protocol')
const NOT_LOCAL = codeOf('not_local')
const FAR = codeOf('far')
const NO_ADDRESS = codeOf('no_address')
const NO_TARGET = codeOf('no_target')
const WRONG_FAMILY = codeOf('wrong_family')

/**
 * Maps an `INSTANCE_STATUS` to the reason why DNS omits the instance, as an index into
 * `INSTANCE_REASONS`.
 */
const OMITTED_BY_STATUS: Readonly<Record<number, number>> = {
  [INSTANCE_STATUS.SILENT]: codeOf('silent'),
  [INSTANCE_STATUS.CHECK_FAILED]: codeOf('check_failed'),
  [INSTANCE_STATUS.UNHEALTHY]: codeOf('unhealthy'),
  [INSTANCE_STATUS.DISABLED]: codeOf('disabled'),
  [INSTANCE_STATUS.WEIGHT_ZERO]: codeOf('weight_zero'),
  [INSTANCE_STATUS.DRAINED]: codeOf('drained'),
  [INSTANCE_STATUS.PENDING]: codeOf('pending'),
  [INSTANCE_STATUS.NOT_SELECTED]: codeOf('not_selected'),
  [INSTANCE_STATUS.LATER_STEP]: codeOf('later_step'),
  [INSTANCE_STATUS.STANDBY]: codeOf('standby'),
  [INSTANCE_STATUS.ZERO_SHARE]: codeOf('zero_share'),
  [INSTANCE_STATUS.NO_ROLE]: codeOf('no_role'),
  [INSTANCE_STATUS.SUPERSEDED]: codeOf('superseded'),
  [INSTANCE_STATUS.CONTESTED]: codeOf('contested'),
  [INSTANCE_STATUS.DUPLICATE]: codeOf('duplicate'),
}

/**
 * Returns why DNS includes or omits an instance, regardless of client and query. `healthy` is the
 * number of healthy instances.
 */
export function reasonForStatus(
  status: number,
  isProtected: boolean,
  healthy: number,
): InstanceReason {
  return INSTANCE_REASONS[statusCode(status, isProtected, healthy)] ?? 'healthy'
}

/**
 * Returns the reason to report for an instance that DNS omits because another data centre is
 * serving the answers. This is `far` for a healthy instance, and otherwise the reason for its
 * status.
 */
export function reasonForInactiveSide(status: number): InstanceReason {
  return INSTANCE_REASONS[inactiveSideCode(status)] ?? 'far'
}

function inactiveSideCode(status: number): number {
  return isHealthy(status) ? FAR : (OMITTED_BY_STATUS[status] ?? FAR)
}

function statusCode(status: number, isProtected: boolean, healthy: number): number {
  if (!isReturnedByDns(status, isProtected)) return OMITTED_BY_STATUS[status] ?? HEALTHY
  if (isHealthy(status)) return status === INSTANCE_STATUS.LEAVING ? LEAVING : HEALTHY
  return healthy === 0 ? FAIL_OPEN : PROTECT_THRESHOLD
}

/**
 * Determines why each instance of a service is included in a DNS answer or omitted. Reads the same
 * compiled service data and instance selection as the answer itself. Allocation-free.
 */
export class ReasonEvaluator {
  readonly #table: DataView
  readonly #selectors: Selectors
  readonly #choice: SectionSelection
  readonly #key: Uint8Array

  constructor(table: DataView, selectors: Selectors, choice: SectionSelection, key: Uint8Array) {
    this.#table = table
    this.#selectors = selectors
    this.#choice = choice
    this.#key = key
  }

  /**
   * Returns the reason code for the instance at table offset `row`, for a query of type A, AAAA or
   * SRV. `isFiltered` is true if the query name selects instances by protocol or port, as in
   * `_grpc._tcp`.
   */
  evaluate(row: number, type: number, isFiltered: boolean): number {
    const table = this.#table
    const { selected, local, section } = this.#choice
    const rowSection = table.getInt32(row + ROW.SECTION, true)
    const asksForCluster = this.#selectors.clusterLength > 0
    if (asksForCluster && rowSection !== selected) return OTHER_CLUSTER
    const statusBits = table.getUint16(row + (asksForCluster ? ROW.ASKED_STATUS : ROW.STATUS))
    const status = statusBits & ~(ROW_FAILOVER | ROW_EXCLUDED | ROW_CLOSED)
    const isExcluded = (statusBits & ROW_EXCLUDED) !== 0
    if (isExcluded || !isCandidate(status)) return OMITTED_BY_STATUS[status] ?? HEALTHY
    if (this.#isOnlyLocal() && rowSection !== local) {
      return isHealthy(status) ? NOT_LOCAL : (OMITTED_BY_STATUS[status] ?? NOT_LOCAL)
    }
    const oppositeSide =
      (statusBits & ROW_FAILOVER) === 0 ? SECTION_FLAG.FAILOVER_ONLY : SECTION_FLAG.LOCAL_ONLY
    if (section !== 0 && this.#hasFlag(section, oppositeSide)) return inactiveSideCode(status)
    const isClosed = (statusBits & ROW_CLOSED) !== 0
    const protection = isClosed ? SECTION_FLAG.INCLUDES_CLOSED : SECTION_FLAG.PROTECTED
    const isProtected = section !== 0 && this.#hasFlag(section, protection)
    if (isReturnedByDns(status, isProtected)) {
      const mismatch = this.#typeMismatch(row, type, isFiltered)
      if (mismatch >= 0) return mismatch
    }
    return statusCode(status, isProtected, table.getInt32(section + SECTION.HEALTHY, true))
  }

  /**
   * Returns why an instance's host name is not returned as a CNAME. `reason` is the result of
   * `evaluate`. Returns undefined for other reasons than `no_address`, and for an invalid host.
   */
  noCnameCause(row: number, reason: number): NoCnameCause | undefined {
    if (reason !== NO_ADDRESS) return undefined
    const family = this.#table.getInt32(row + ROW.FAMILY, true)
    if (family === ROW_FAMILY.SINGLE_LABEL) return 'single_label'
    if (family === ROW_FAMILY.OWN_NAME) return 'own_name'
    if (family !== ROW_FAMILY.NAME) return undefined
    if (this.#selectors.isForAlias) return 'alias'
    return hasCnames(this.#table, this.#choice.section) ? 'addresses_only' : 'mixed'
  }

  /**
   * Returns true if the answer is restricted to the client's cluster. SRV answers may also include
   * other clusters at lower priority.
   */
  #isOnlyLocal(): boolean {
    const { scope, block, section } = this.#choice
    if (scope === LOCALITY_SCOPE.NONE) return true
    return scope === LOCALITY_SCOPE.LOCAL && section !== block + SERVICE.SECTIONS
  }

  /** Returns the reason why the instance cannot yield a record of this type, or −1 if it can. */
  #typeMismatch(row: number, type: number, isFiltered: boolean): number {
    const family = this.#table.getInt32(row + ROW.FAMILY, true)
    if (type === TYPE.SRV) {
      if (family === ROW_FAMILY.INVALID) return NO_TARGET
      return isFiltered && !this.#matchesToken(row) ? OTHER_PROTOCOL : -1
    }
    if (family === ROW_FAMILY.NAME) {
      return countCnames(this.#table, this.#choice, type, this.#selectors) > 0 ? -1 : NO_ADDRESS
    }
    if (family < ROW_FAMILY.V4) return NO_ADDRESS
    if (family === ROW_FAMILY.DUAL) return -1
    return family === (type === TYPE.A ? ROW_FAMILY.V4 : ROW_FAMILY.V6) ? -1 : WRONG_FAMILY
  }

  #matchesToken(row: number): boolean {
    const { port, tokenAt, tokenLength } = this.#selectors
    if (port >= 0) return this.#table.getInt32(row + ROW.PORT, true) === port
    const token = this.#table.getInt32(row + ROW.TOKEN, true)
    const at = this.#choice.block + token
    return token !== 0 && equalsTableText(this.#table, at, this.#key, tokenAt, tokenLength)
  }

  #hasFlag(section: number, flag: number): boolean {
    return (this.#table.getInt32(section + SECTION.FLAGS, true) & flag) !== 0
  }
}
