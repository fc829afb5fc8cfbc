/** The types with which the commands and the console send parameters. */
import type { Unchecked } from '../kernel/encode-params.ts'
import type { Guarded, Instance, Service } from './params.ts'
import type { ApiRoutes } from './routes.ts'

/** Lets an optional parameter be undefined, which omits it from the request. */
export type Sendable<Params> = {
  readonly [Name in keyof Params]:
    | Params[Name]
    | Unchecked
    | (object extends Pick<Params, Name> ? undefined : never)
}

/** The parameters of a row in a table of routes. */
export type ParamsIn<Row> = Row extends { params: infer Params } ? Sendable<Params> : object

export type ParamsOf<Route extends keyof ApiRoutes> = ParamsIn<ApiRoutes[Route]>

export type ServiceParams = Sendable<Service>
export type InstanceParams = Sendable<Instance>
export type GuardParams = Sendable<Guarded>

type NamesOf<Params> = Params extends unknown ? keyof Params : never

/**
 * A value that has the type `Params`, and no other fields. TypeScript rejects an unknown field only
 * if it is written directly in the argument, but most parameters are built in a variable or by
 * spreading. The server ignores an unknown parameter, so a misspelt `dryRun` would make the change.
 */
export type Exact<Sent, Params> = Sent &
  NoInfer<Params> &
  NoInfer<Record<Exclude<NamesOf<Sent>, NamesOf<Params>>, never>>

/** The name of a route, which is refused if the call omits parameters that the route requires. */
export type Callable<Name, Sent, Params> = Name &
  NoInfer<object extends Params ? unknown : object extends Sent ? 'needs parameters' : unknown>
