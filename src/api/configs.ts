export interface SyntaxCheckResponse {
  /** False if the content is too long to check or its type has no syntax rules. */
  readonly isChecked: boolean
  readonly mistakes: readonly {
    readonly line: number
    readonly column: number
    readonly message: string
    /** The error kind, used to translate the message. Some parsers provide only a message. */
    readonly code?: string | undefined
  }[]
}

export interface ConfigClientsResponse {
  readonly md5: string
  /**
   * False if some clients are missing from the list, because a cluster member did not respond or
   * has more than 5,000 clients.
   */
  readonly isWhole: boolean
  readonly clients: readonly {
    readonly address: string
    readonly program: string | null
    readonly isCurrent: boolean
    readonly md5: string
    /** The client's `Vipserver-Tag`, from a connection label or a header. */
    readonly tag: string | null
    /**
     * The release that applies to the client, named as in `ConfigVersion.of`. Null if the server
     * that handles the client does not report it.
     */
    readonly release: string | null
    /**
     * The time of the client's last request, or null if the server that handles the client does not
     * report it.
     */
    readonly askedAt: string | null
    /**
     * Present for an HTTP client whose last poll ended at once, because its version was outdated.
     * It is listed for 10 s after that poll, or until it polls with the current version.
     */
    readonly isBetweenPolls?: true | undefined
    readonly since: string | null
  }[]
}

export interface ListenedConfigsResponse {
  /** False if a cluster member did not respond or has more than 5,000 entries. */
  readonly isWhole: boolean
  readonly configs: readonly {
    readonly group: string
    readonly name: string
    /** The MD5 of the content that the client holds, or '' if it holds none. */
    readonly md5: string
    readonly isCurrent: boolean
    /** The time of the client's last request. */
    readonly requestedAt: string
  }[]
}

export interface ConfigListResponse {
  readonly count: number
  readonly configs: readonly ConfigRow[]
}

export interface PromotionResponse {
  readonly md5: string
}

export interface PromotionPreviewResponse {
  /** True if promoting would revert a change that was published after the gray release began. */
  readonly isOvertaken: boolean
  /** The config's revision, for the parameter `expected`. */
  readonly revision: string
  readonly about: ConfigAbout
  /** The details that the config has after the promotion. */
  readonly promotedAbout: ConfigAbout
  readonly gray: ConfigText
  readonly published: ConfigText | null
  /** The formal release when the gray release began. Null if there was none or it has expired. */
  readonly base: ConfigText | null
}

export interface ReleaseInfo {
  readonly type: string
  readonly md5: string
  readonly bytes: number
  /** The version number, or null for a release that predates version numbering. */
  readonly number: number | null
  readonly at: string
  readonly by: string | null
  /** The publisher's description of the change. */
  readonly message: string
}
export interface ConfigRow extends ReleaseInfo {
  readonly id: string
  readonly group: string
  readonly name: string
  /** The config's revision, for the parameter `expected`. */
  readonly revision: string
  /** Present if the config has no formal release. The row then describes a gray release. */
  readonly isGrayOnly?: true | undefined
  readonly clients: number
  readonly hasTrial: boolean
  /** The version number of the newest gray release, which is 0 for old ones. Absent if none. */
  readonly newestGray?: number | undefined
  /** The tags of the config's tagged releases, sorted. */
  readonly tags: readonly string[]
  /** True if a client encrypted the content, so equal plaintexts may have different ciphertexts. */
  readonly isEncrypted: boolean
  /** Absent if empty, like `app` and `labels`. */
  readonly description?: string | undefined
  readonly app?: string | undefined
  /** The config's tags. */
  readonly labels?: readonly string[] | undefined
  /** The first line that contains the searched `text`, shortened to 160 characters. */
  readonly match?: { readonly line: number; readonly text: string } | undefined
}

export interface UnpackResponse {
  readonly configs: readonly (Pick<ConfigText, 'type' | 'md5' | 'bytes' | 'content'> & {
    readonly group: string
    readonly name: string
    readonly about: ConfigResponse['about']
  })[]
  /**
   * Names of archive entries that are not configs or not UTF-8, and of files that only the metadata
   * has.
   */
  readonly others: readonly string[]
}

/** A config's details, which describe it and do not reach its clients. */
export interface ConfigAbout {
  readonly app: string
  readonly labels: readonly string[]
  readonly description: string
  readonly use: string
  readonly effect: string
  readonly schema: string
}

export interface ConfigResponse {
  readonly group: string
  readonly name: string
  /**
   * A digest of the formal release's content and format, and of `about`. It is empty if the config
   * does not exist. Send it in the parameter `expected` to overwrite only what you have read.
   */
  readonly revision: string
  readonly about: ConfigAbout | null
  readonly published: ConfigText | null
  readonly trial: (ConfigText & { readonly addresses: readonly string[] }) | null
  /** The tagged releases, sorted by tag. `GET config/tagged?tag=` returns one as a `ConfigText`. */
  readonly tagged: readonly (ReleaseInfo & { readonly tag: string })[]
}
export interface ConfigText extends ReleaseInfo {
  readonly content: string
  readonly encryptedDataKey: string
  /** The details that the promotion of this gray release sets. */
  readonly pendingAbout?:
    | {
        readonly app?: string
        readonly labels?: readonly string[]
        readonly description?: string
        readonly use?: string
        readonly effect?: string
        readonly schema?: string
      }
    | undefined
}

export interface ConfigVersions {
  readonly count: number
  readonly versions: readonly ConfigVersion[]
}
export interface ConfigVersion extends Omit<ReleaseInfo, 'md5' | 'number' | 'type'> {
  readonly type: string | undefined
  readonly id: string
  readonly number: number
  /** The MD5 of the content, or null if this version is a deletion. */
  readonly md5: string | null
  readonly address: string
  readonly what: 'published' | 'deleted'
  /**
   * The clients that receive this version: `all`, `trial` (clients of the beta release) or
   * `tag:NAME` (clients with that tag).
   */
  readonly of: string
  /** The config's attributes when this version was replaced, or deleted it. */
  readonly about?:
    | {
        readonly app: string
        readonly description: string
        readonly labels: readonly string[]
        readonly use?: string
        readonly effect?: string
        readonly schema?: string
      }
    | undefined
}

export interface ConfigVersionResponse extends ConfigVersion {
  readonly content: string
  readonly encryptedDataKey: string | undefined
}

export interface ImportCheckResponse {
  /** The entries that cannot be written, in the order of the request. */
  readonly invalid: readonly {
    /** The entry's position in the request, from 0. */
    readonly index: number
    readonly reason: string
  }[]
}
