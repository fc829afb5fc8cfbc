import { ignore } from '../../../kernel/errors.ts'
import { encodeLogin } from '../../../core/nacos/encode-login.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply } from '../messages/send.ts'
import { open } from '../auth-actions.ts'

/**
 * Returns the login endpoint. Its response is the same in all API versions, without the Nacos
 * `{code, message, data}` envelope.
 */
export function loginEndpoint(
  { sessions }: Pick<HttpDeps, 'sessions'>,
  path: `/${string}`,
): AnyEndpoint {
  return endpoint({
    route: `POST ${path}`,
    isAboutAccounts: true,
    isBare: true,
    parse: (request) => ({
      username: optionalParam(request.params, 'username'),
      password: optionalParam(request.params, 'password'),
      request,
    }),
    access: open,
    async handle({ username, password, request }, { client }) {
      // When many clients start at once, password checks can queue for longer than the idle
      // timeout. If the client disconnects, the check continues and its result serves the next
      // login.
      request.hold(ignore)
      const { body, token } = encodeLogin(
        username,
        await sessions.login(username, password, client),
      )
      return { ...rawJsonReply(body), headers: { authorization: `Bearer ${token}` } }
    },
  })
}
