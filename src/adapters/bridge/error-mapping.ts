import { NacosError, type NacosErrorCode } from '../../client/errors.ts'
import { LoginError } from '../../client/login.ts'
import { RemoteLoginError } from '../../core/bridge/login-error.ts'
import { CairnError, type ErrorCode } from '../../kernel/errors.ts'

/** Maps the Nacos client's error codes to server error codes. */
export const NACOS_ERROR_CODES: Readonly<Record<NacosErrorCode, ErrorCode>> = {
  UNREACHABLE: 'unavailable',
  TIMEOUT: 'timeout',
  DENIED: 'permission_denied',
  INVALID: 'invalid_argument',
  NO_INSTANCE: 'not_found',
  CLOSED: 'unavailable',
}

/** Converts a `NacosError` to a `CairnError`. Returns other errors unchanged. */
export function mapNacosError(error: unknown): unknown {
  if (!(error instanceof NacosError)) return error
  const Mapped = error instanceof LoginError ? RemoteLoginError : CairnError
  return new Mapped(NACOS_ERROR_CODES[error.code], error.message, { cause: error })
}
