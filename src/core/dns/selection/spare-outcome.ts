/** Whether an answer whose one address was drawn by weight has a spare, or why it has none. */
export const SPARE_OUTCOMES = ['yes', 'none_alike', 'resolver', 'unknown_address'] as const

export type SpareOutcome = (typeof SPARE_OUTCOMES)[number]

/** The indexes into `SPARE_OUTCOMES`, which the query path uses. */
export const SPARE = {
  /** The answer is not of the kind that gets a spare. */
  NOT_APPLICABLE: -1,
  YES: 0,
  NONE_ALIKE: 1,
  RESOLVER: 2,
  UNKNOWN_ADDRESS: 3,
  /** Describes all answers to a client, if only some have a spare. It is no single outcome. */
  SOMETIMES: 4,
} as const
