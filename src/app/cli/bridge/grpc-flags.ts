import { GRPC_TLS_MODES, type GrpcOptions } from '../../../adapters/bridge/grpc-options.ts'
import type { FlagSpecs, FlagValues } from '../flags.ts'
import { choiceFlag, valueFlag } from '../define-command.ts'

export type GrpcFlag = 'grpc-port' | 'grpc-tls'

/** The flags of `bridge check` and `import nacos` that match `grpc_port` and `grpc_tls`. */
export const GRPC_FLAGS: FlagSpecs<GrpcFlag> = {
  'grpc-port': valueFlag('PORT', 'gRPC port, if not the HTTP port plus 1000'),
  'grpc-tls': choiceFlag(GRPC_TLS_MODES, 'whether gRPC uses TLS, if it differs from the URL'),
}

/** Reads the flags in `GRPC_FLAGS`. Returns an error message if the port is invalid. */
export function parseGrpcFlags(flags: FlagValues<GrpcFlag>): GrpcOptions | string {
  const port = flags.get('grpc-port')
  if (port !== undefined && !(/^\d+$/.test(port) && Number(port) <= 65_535)) {
    return `--grpc-port is not a port: ${port}`
  }
  const grpcTls = GRPC_TLS_MODES.find((mode) => mode === flags.get('grpc-tls'))
  return { ...(port !== undefined && { grpcPort: Number(port) }), ...(grpcTls && { grpcTls }) }
}
