import type { RiskReport as RiskReportJson } from '../../../api/risks.ts'
import type { RiskReport } from '../../../core/risks/risk.ts'
import { isoDate } from './json-replies.ts'
import { exactly } from './exact-fields.ts'

export function risksToJson(report: RiskReport): RiskReportJson {
  const risks = report.risks.map(({ lastAskedAt, clientsSince, ...risk }) => {
    return {
      ...risk,
      lastAskedAt: lastAskedAt === undefined ? undefined : isoDate(lastAskedAt),
      clientsSince: clientsSince === undefined ? undefined : isoDate(clientsSince),
    }
  })
  return exactly({ ...report, risks })
}
