// The hosts and services of every run.

export const MEMBERS = { a: '10.0.0.1', b: '10.0.0.2', c: '10.0.0.3' } as const
export type MemberName = keyof typeof MEMBERS

/** The regular hosts of each service in `WEB_SERVICES`. They pass an HTTP check. */
export const WEB_HOSTS: readonly string[] = ['10.0.0.21', '10.0.0.22', '10.0.0.23']
export const STANDBY = '10.0.0.31'
/** There are several, so that different members run their checks. */
export const WEB_SERVICES: readonly string[] = ['shop', 'blog', 'wiki', 'mail']

/** The Redis servers of `DATABASE_SERVICE`. The first begins as the primary. */
export const DATABASE_HOSTS = ['10.0.0.41', '10.0.0.42'] as const
export const DATABASE_SERVICE = 'db'

/** A service without checks, whose persistent instances an operator adds and removes. */
export const STATIC_SERVICE = 'static'
/** A service without checks, whose persistent instances serve as registers. */
export const REGISTER_SERVICE = 'registers'

export function memberNames(isStandalone: boolean): readonly [MemberName, ...MemberName[]] {
  return isStandalone ? ['a'] : ['a', 'b', 'c']
}
