import { errorFromResponse, type ResponseErrorMapper } from '../../remote/api-client.ts'
import { CairnError } from '../../../kernel/errors.ts'

export const LOGIN_ADVICE =
  'Nacos requires authentication: use --username NAME and set NACOS_PASSWORD'
export const PASSWORD_ADVICE = 'check the user name and password in the Nacos console'
export const PERMISSION_ADVICE = 'in Nacos, grant this user read permission on the namespace'

/**
 * Returns an error mapper that adds advice when a remote Nacos denies a request. The usual advice
 * about Cairn API keys does not apply to Nacos.
 */
export function nacosErrorMapper(username: string): ResponseErrorMapper {
  return async (response, url) => {
    const error = await errorFromResponse(response)
    if (error.code !== 'permission_denied') return error
    const { origin, pathname } = new URL(url)
    const userAdvice = pathname.endsWith('/login') ? PASSWORD_ADVICE : PERMISSION_ADVICE
    const advice = username === '' ? LOGIN_ADVICE : userAdvice
    return new CairnError(error.code, `${origin} denied the request (${error.message}); ${advice}`)
  }
}
