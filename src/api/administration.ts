import type { GuardJson } from './risks.ts'

export interface Me {
  /** The user's name, or null if not signed in. */
  readonly name: string | null
  /** True if authentication is disabled. */
  readonly isOpen: boolean
  readonly isAdmin: boolean
  /** True if the user may read every service that exists now, so that lists leave none out. */
  readonly seesAllServices?: boolean
  /** True if the user may read at least one DNS record. */
  readonly mayReadRecords?: boolean
  readonly mayWriteRecords?: boolean
  /** True if the user may see the addresses of DNS clients. */
  readonly maySeeCallers?: boolean
  /** The namespaces that the user can at least partly read. */
  readonly namespaces: readonly VisibleNamespace[]
  /** The server version, or null until the user signs in. */
  readonly version: string | null
  readonly server: string
  /** The number of cluster members; 1 in standalone mode. */
  readonly members: number
  /** False if there is no quorum, so durable writes fail. */
  readonly canSave: boolean
  /** The DNS zone under which services are published, such as `nacos`. */
  readonly zone: string
  /** The server's DNS address, used in example commands. */
  readonly dns: { readonly address: string; readonly port: number }
  /** False if `grpc.port` is `off`. */
  readonly hasGrpc: boolean
  /** The caller's address as the server sees it. */
  readonly clientAddress?: string
  /** Whether the caller may read the service in `serviceName`. Absent without that parameter. */
  readonly mayReadService?: boolean
  /** The console's address for single sign-on. Absent unless `oidc.issuer` is set. */
  readonly ssoUrl?: string
  /** Present if the user has a single sign-on account. */
  readonly sso?: true
}

export type SsoStartResponse = { readonly url: string; readonly ticket: string }

/** A namespace in which the caller may read at least something. */
export interface VisibleNamespace {
  readonly id: string
  readonly name: string
  readonly services: number
  readonly configs: number
  /** Whether the caller may write at least some services in the namespace. */
  readonly mayWriteServices: boolean
  readonly mayReadConfigs: boolean
  readonly mayWriteConfigs: boolean
  /** Whether the namespace rejects config content that is invalid for its declared type. */
  readonly isStrict: boolean
  /** The DNS alias that is stored with the namespace. */
  readonly dnsAlias?: string | undefined
  /** The alias in its services' DNS names: `dnsAlias`, or one from `dns.namespace_aliases`. */
  readonly dnsLabel?: string | undefined
}

export interface User {
  readonly name: string
  /** The user's roles, which may include `admin`. */
  readonly roles: readonly string[]
  readonly password: boolean
  /** An opaque value that changes with the password. */
  readonly passwordVersion?: string
  /** Present if the user has a single sign-on account. */
  readonly sso?: true
  /** Present if the user was imported from Nacos. */
  readonly imported?: true
  /** The salt of the imported password hash, by which a later import detects a new password. */
  readonly importedSalt?: string
  readonly keys: readonly {
    readonly id: string
    readonly note: string
    readonly ends: string | null
  }[]
}

export interface CredentialClientsResponse {
  /** The clients, newest first. */
  readonly clients: readonly CredentialClientJson[]
  readonly silentMembers: readonly string[]
}

export interface CredentialClientJson {
  readonly account: string
  /** The ID of the API key, or '' for the password. */
  readonly key: string
  readonly address: string
  readonly program: string
  readonly last: string
}

export type NewKeyResponse = { readonly key: string; readonly ends: string | null }

export type NamespaceJson = { readonly namespace: string; readonly services: number }

export type AuditResponse = { readonly changes: readonly AuditRecordJson[] }
export type AuditRecordJson = Readonly<
  Record<'at' | 'account' | 'address' | 'what' | 'subject', string>
>

export interface RoleJson {
  readonly role: string
  readonly rights: readonly PermissionJson[]
  readonly users: readonly string[]
}
export interface PermissionJson {
  /** The resource pattern, such as `NAMESPACE:GROUP:naming/NAME`. `*` is a wildcard. */
  readonly resource: string
  /** `r`, `w` or `rw`. */
  readonly action: string
  /** Namespaces to which the permission does not apply. */
  readonly except?: readonly string[] | undefined
  /** Present if the role is built in, and this permission is not one of its own. */
  readonly isAdded?: true | undefined
}

export interface AccessResponse {
  readonly now: string
  /** True if authentication is disabled. */
  readonly open: boolean
  /** True if authentication is required but no account can log in. */
  readonly locked: boolean
  /**
   * The namespaces that require authentication while the others do not. Null if the same mode
   * applies to all namespaces.
   */
  readonly closedNamespaces: readonly string[] | null
  readonly anonymousRoles: readonly string[]
  readonly onlyByAnonymous: readonly AccessRecordJson[]
  readonly refused: readonly AccessRecordJson[]
  /** The clients that `access.require_tls` would refuse. */
  readonly withoutTls?: readonly AccessRecordJson[]
  /** The members that `withoutTls` does not cover. */
  readonly silentOnTls?: readonly string[]
  /** Roles that may have been granted for a namespace that was since deleted. */
  readonly leftoverGrants?: readonly LeftoverGrantJson[]
  /** Anonymous roles that grant access to namespaces which require authentication. */
  readonly gaps: readonly { readonly role: string; readonly namespaces: readonly string[] }[]
  readonly silentMembers: readonly string[]
}
export interface LeftoverGrantJson {
  readonly namespace: string
  readonly account: string
  readonly role: string
  /**
   * The namespace does not exist (`missing`), exists only through its services or configs
   * (`implicit`), or was deleted and created again after `anonymous` got the role (`recreated`).
   */
  readonly state: 'missing' | 'implicit' | 'recreated'
}
export interface AccessRecordJson {
  readonly address: string
  readonly program: string
  readonly account: string
  /** The namespace accessed, or null for a server-wide request. */
  readonly namespace: string | null
  readonly does: 'reads' | 'writes'
  /** A `DenialReason` of the member that denied the requests. Absent if they were allowed. */
  readonly why?: string | undefined
  /** The service or config of the latest denial, as a permission names it. */
  readonly resource?: string | undefined
  /** Present for a client without TLS, whose user and operation are unknown. */
  readonly protocol?: 'http' | 'grpc'
  readonly last: string
}

export interface SettingsResponse {
  readonly settings: readonly {
    readonly name: string
    /** The setting's value as TOML, or null for a secret. */
    readonly value: string | null
    /** The source of the value: `default`, a file position, an environment variable or a flag. */
    readonly from: string
    /** Present for a secret that is empty. */
    readonly isUnset?: true | undefined
    /** Present if a reload has found another value, which takes effect only with a restart. */
    readonly needsRestart?: true | undefined
  }[]
}

export interface BackupsResponse {
  readonly folder: string
  /** The number of backups retained. */
  readonly keep: number
  /** The server-local time of the daily backup, such as `03:17`, or null if disabled. */
  readonly dailyAt: string | null
  readonly count: number
  /** The backups, newest first. */
  readonly backups: readonly {
    readonly name: string
    readonly at: string
    readonly bytes: number
  }[]
}

export interface NamespaceAliasResponse extends GuardJson {
  readonly namespace: string
  /** Empty if the namespace has no stored alias. */
  readonly alias: string
  readonly changed: boolean
}

export interface RoleChangeResponse {
  readonly changed?: boolean
}
