import { grpcFailure } from '../../../core/nacos/grpc/response.ts'
import { grpcEndpoint, type AnyGrpcEndpoint } from '../endpoint.ts'

/** Nacos' error code for a feature that the server does not implement. */
const NOT_IMPLEMENTED = 501

/** The request types of the Nacos features that Cairn lacks, without the suffix `Request`. */
const UNSUPPORTED: Readonly<Record<string, readonly string[]>> = {
  'the MCP registry': ['QueryMcpServer', 'ReleaseMcpServer', 'McpServerEndpoint'],
  'the agent (A2A) registry': [
    'QueryAgentCard',
    'ReleaseAgentCard',
    'AgentEndpoint',
    'BatchAgentEndpoint',
  ],
  'the prompt registry': ['QueryPrompt'],
  'distributed locks': ['LockOperation'],
}

/**
 * Returns endpoints that reject the requests of unsupported features. Each rejection has the
 * request's own response type, because after an `ErrorResponse` the Java client retries and then
 * drops its connection.
 */
export function unsupportedEndpoints(): readonly AnyGrpcEndpoint[] {
  return Object.entries(UNSUPPORTED).flatMap(([feature, names]) => {
    const failure = grpcFailure(NOT_IMPLEMENTED, `Cairn does not support ${feature}`)
    return names.map((name) =>
      grpcEndpoint({
        type: `${name}Request`,
        // A batch has the response type of a single request.
        response: `${name.replace(/^Batch/, '')}Response`,
        hasBody: false,
        parse: () => undefined,
        access: () => ({ action: 'open' }),
        handle: () => failure,
      }),
    )
  })
}
