import { promisify } from 'node:util'
import { Server, type ServerCredentials } from '@grpc/grpc-js'
import type { HealthImplementation } from 'grpc-health-check'
import { onTestFinished } from 'vitest'

/** Starts a grpc-js server, with the health service if one is given, and returns its port. */
export function startGrpc(
  credentials: ServerCredentials,
  health?: HealthImplementation,
): Promise<number> {
  const server = new Server()
  health?.addToServer(server)
  onTestFinished(() => server.forceShutdown())
  return promisify(server.bindAsync.bind(server))('127.0.0.1:0', credentials)
}
