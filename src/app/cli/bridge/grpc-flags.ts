import { GRPC_TLS_MODES, type GrpcOptions } from '../../../adapters/bridge/remote-nacos.ts'
import type { Flags } from '../flags.ts'

/** The flags of `bridge check` and `import nacos` that match `grpc_port` and `grpc_tls`. */
export const GRPC_FLAGS: Flags = { 'grpc-port': undefined, 'grpc-tls': GRPC_TLS_MODES }

/** Reads the flags in `GRPC_FLAGS`. Returns an error message if the port is invalid. */
export function parseGrpcFlags(flags: ReadonlyMap<string, string>): GrpcOptions | string {
  const port = flags.get('grpc-port')
  if (port !== undefined && !(/^\d+$/.test(port) && Number(port) <= 65_535)) {
    return `--grpc-port is not a port: ${port}`
  }
  const grpcTls = GRPC_TLS_MODES.find((mode) => mode === flags.get('grpc-tls'))
  return { ...(port !== undefined && { grpcPort: Number(port) }), ...(grpcTls && { grpcTls }) }
}
