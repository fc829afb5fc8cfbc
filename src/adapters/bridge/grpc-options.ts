export const GRPC_TLS_MODES = ['auto', 'on', 'off'] as const

/** How to reach gRPC where it differs from HTTP, as behind a proxy that terminates HTTPS. */
export interface GrpcOptions {
  /** The gRPC port. 0 or undefined means the HTTP port plus 1000. */
  readonly grpcPort?: number | undefined
  /** With `auto` or undefined, gRPC uses TLS if the URL begins with `https://` or a CA is set. */
  readonly grpcTls?: (typeof GRPC_TLS_MODES)[number] | undefined
}
