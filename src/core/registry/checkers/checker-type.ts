import type { JsonObject } from '../../../kernel/json.ts'

/** Reads the checker fields that a Nacos client sent. An omitted field is ''. */
export interface CheckerFields {
  text(name: string): string
  integer(name: string, fallback: number): number
}

/** Defines one type of health check. `Checker` is the type of its settings. */
export interface CheckerKind<Checker> {
  /** The fields that Nacos clients may send, with Nacos' defaults. */
  readonly template: Readonly<Record<string, string | number | null>>
  /** Parses the checker's settings. Returns undefined if a field is invalid. */
  parse(input: CheckerFields): Checker | undefined
  /** Returns the settings in Nacos' JSON format, without secrets. */
  toJson(checker: Checker): object
  /** Decodes a checker from storage, where it is written as is. */
  load(stored: JsonObject): Checker
  /**
   * Returns the settings of `existing` to carry over into the update `input`. Used for a password,
   * which an update may omit because the API never returns it.
   */
  keep?(input: Checker, existing: Checker): Partial<Checker>
  /** Timeout of one health check in ms. */
  readonly timeoutMs: number
  /** Whether checks use the cluster's check port, or always the instance's own port. */
  readonly port: 'cluster' | 'instance'
}
