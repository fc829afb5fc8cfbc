import { millis, type Millis } from '../../kernel/brand.ts'

/** The default time for which the login rule keeps a primary. */
export const KEEP_PRIMARY_MS: Millis = millis(3_600_000)
