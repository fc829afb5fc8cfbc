/**
 * The parameters that several routes share. A request sends each value as text, in its query or its
 * form. The comments of the fields become descriptions in the OpenAPI document.
 */

/** @asType integer */
export type Integer = number

/** A duration such as 90m, 8h or 7d. */
export type Duration = string

export interface InNamespace {
  /** The default is public. */
  namespaceId?: string
}

export interface Service extends InNamespace {
  /** The name of a service, or GROUP@@NAME. */
  serviceName: string
  groupName?: string
}

export interface Host {
  /** An IP address or a host name. */
  ip: string
}

export interface Address extends Service, Host {
  port: Integer
}

export interface Instance extends Address {
  clusterName?: string
  /** Another name for clusterName. */
  cluster?: string
  ephemeral?: boolean
}

export interface InstanceValues {
  weight?: number
  enabled?: boolean
  /** Another name for enabled. */
  enable?: boolean
  /** A JSON object. */
  metadata?: string
}

export interface Check {
  /** A health check as a JSON object. Where it is optional, null removes the check. */
  check?: string
  clusterName?: string
  keepScope?: boolean
}

export interface Config extends InNamespace {
  dataId: string
  groupName: string
}

export interface GrayRelease extends Config {
  tag?: string
  beta?: boolean
}

export interface Promotion extends GrayRelease, Expecting {
  md5?: string
  changeMessage?: string
  force?: boolean
  srcUser?: string
  /** Another name for srcUser. */
  src_user?: string
  username?: string
}

export interface Limited {
  /** The largest number of entries to return. */
  limit?: Integer
}

export interface History extends Limited {
  /** A time, such as 2026-01-31T12:00:00Z. */
  at?: string
  /** The value of next in the previous response. */
  before?: string
}

export interface Guarded {
  /** The DNS names whose risks are accepted, separated by commas. */
  accept?: string
  /** Accepts every risk. */
  acceptAll?: boolean
  /** Also refuses the risks that the guard lets pass with a warning. */
  safe?: boolean
}

/** A guarded change that may wait for the trials of instances. */
export interface Released extends Guarded {
  /** The seconds that the change may wait. */
  timeout?: Integer
}

export interface Previewed {
  /** Reports what the request would do, and changes nothing. */
  dryRun?: boolean
}

export interface Expecting {
  /** A JSON object with the values that the caller has read. A difference returns 409. */
  expected?: string
}

export interface Undrain {
  owner?: string
  /** Also ends the drains of other owners. */
  force?: boolean
}

export interface Readiness {
  ifReady?: boolean
  heardWithinMs?: Integer
}

export interface Definition extends Service, Previewed, Released {
  readOnly?: boolean
  ownUnit?: boolean
}

export interface RecordWrite extends Previewed, Guarded {
  upstream?: boolean
  wait?: boolean
}

export interface RecordSet extends InNamespace, Expecting, RecordWrite {
  name: string
  type?: string
  values: string
  ttl?: Duration
  reverse?: boolean
  short?: boolean
  note?: string
}

export interface Zone extends RecordWrite {
  name: string
  soa?: string
  serial?: Integer
  ns?: string
}

export interface ZoneKey {
  name: string
  zones?: string
  names?: string
  types?: string
  transfer?: boolean
  wait?: boolean
}

export interface Username {
  username: string
}

export interface Right {
  role: string
  resource: string
  action: 'r' | 'w' | 'rw'
}
