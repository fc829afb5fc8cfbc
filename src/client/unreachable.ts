import { errorMessage } from '../kernel/errors.ts'
import { NacosError } from './errors.ts'
import { formatServer, type NacosServerAddress } from './servers.ts'

/** Returns an `UNREACHABLE` error with the server's name and the message of the cause. */
export function unreachableError(server: NacosServerAddress, cause: unknown): NacosError {
  const name = formatServer(server)
  const text = errorMessage(cause)
  return new NacosError('UNREACHABLE', `${name} is unreachable: ${text}`, {
    server: name,
    cause,
  })
}
