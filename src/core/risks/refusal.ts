import { listNames } from '../problems/list-names.ts'
import type { RiskReport } from './risk.ts'
import { CairnError } from '../../kernel/errors.ts'

/** The guard has refused a change, and nothing was changed. */
export class RefusalError extends CairnError {
  readonly report: RiskReport

  constructor(report: RiskReport, message: string, reason: 'at_risk' | 'not_ready') {
    super('conflict', message, { reason })
    this.report = report
  }
}

/** Returns the report of a change that may proceed. */
export function throwIfRefused(report: RiskReport): RiskReport {
  if (!report.isRefused) return report
  const refusing = [...report.risks, ...(report.unknownUses ?? [])].filter((it) => it.refuses)
  const names = [...new Set(refusing.map(({ name }) => name))]
  const subject = names.length > 0 ? listNames(names) : 'a name that you may not read'
  const parameter = report.unlistedRefusals === undefined ? 'accept=NAME' : 'acceptAll=true'
  const advice = `To accept that, send ${parameter}`
  const message = `the change puts ${subject} at risk; nothing was changed. ${advice}`
  throw new RefusalError(report, message, 'at_risk')
}
