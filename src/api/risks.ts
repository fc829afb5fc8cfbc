export type { Risk, RiskReport } from '../core/risks/risk.ts'
