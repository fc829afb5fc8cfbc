export interface CallOptions {
  /** The group of the name; without it that of the client. */
  readonly group?: string | undefined
  /** Ends the call; a watch ends quietly. */
  readonly signal?: AbortSignal | undefined
}

export interface PickOptions extends CallOptions {
  /** The cluster whose instances are wanted; without it all are. */
  readonly cluster?: string | undefined
}

export interface RegisterOptions extends CallOptions {
  /** Digits as text are one, too: `process.env.PORT`. */
  readonly port: number | string
  /** Where others reach it. Default: the address of the network card that reaches the server. */
  readonly ip?: string | undefined
  /** Twice the weight is picked twice as often; 0 never. Default: 1. */
  readonly weight?: number | undefined
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** Default: `DEFAULT`. */
  readonly cluster?: string | undefined
  /** `true`: it stays when this program ends, and the server checks whether it lives. */
  readonly persistent?: boolean | undefined
}

export interface PublishOptions extends CallOptions {
  /** The MD5 of the content that the server must have, in lower-case digits. */
  readonly ifMd5?: string | undefined
  /** `yaml`, `json`, `properties` …: for editors and checks. */
  readonly type?: string | undefined
}
