import type { SingleSignOn } from '../../adapters/http/dependencies.ts'
import type { RelyingParty } from '../../adapters/oidc/relying-party.ts'
import { readExternalUser, usesEmail } from '../../core/auth/external-users.ts'
import type { Engine } from '../../engine/engine.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { errorMessage, LimitedError } from '../../kernel/errors.ts'
import { clientNetworkOf } from '../../kernel/ip.ts'
import { readSecretFile } from '../settings/secret-file.ts'
import type { Settings } from '../settings/settings.ts'

/** Limits of the sign-ins that wait for the provider, because anybody can start one. */
const PENDING_MAX = 100
const PENDING_PER_CLIENT_MAX = 10

/**
 * Returns undefined unless `oidc.issuer` is set. Only a sign-in contacts the provider, whose name
 * may depend on this server's DNS.
 */
export function createSingleSignOn(
  { oidc, http }: Pick<Settings, 'oidc' | 'http'>,
  { sessions, denialAudit }: Pick<Engine, 'sessions' | 'denialAudit'>,
  clock: Pick<EngineClock, 'now'>,
  telemetry: Pick<Telemetry, 'event'>,
): SingleSignOn | undefined {
  if (oidc.issuer === '') return undefined
  let party: RelyingParty | undefined
  const loadParty = async (): Promise<RelyingParty> => {
    const adapter = await import('../../adapters/oidc/relying-party.ts')
    return (party ??= new adapter.RelyingParty({
      ...oidc,
      readSecret: () => readSecretFile(oidc.clientSecretFile).value,
      redirectUri: http.consoleUrl,
      claims: [oidc.usernameClaim, oidc.groupsClaim],
      checksEmail: usesEmail(oidc),
      clock,
    }))
  }
  const pending: string[] = []
  async function attempt<T>(
    address: string,
    step: (party: RelyingParty) => Promise<T>,
  ): Promise<T> {
    const client = clientNetworkOf(address)
    const own = pending.filter((other) => other === client)
    if (pending.length >= PENDING_MAX || own.length >= PENDING_PER_CLIENT_MAX)
      throw new LimitedError('too many sign-ins are in progress: try again', 1)
    pending.push(client)
    try {
      return await step(await loadParty())
    } catch (error) {
      denialAudit.logRequest('', address, 'sso', errorMessage(error))
      throw error
    } finally {
      pending.splice(pending.indexOf(client), 1)
    }
  }
  return {
    consoleUrl: http.consoleUrl,
    begin: (address) => attempt(address, (loaded) => loaded.begin()),
    finish: (ticket, query, address) =>
      attempt(address, async (loaded) => {
        const { claims, emailCheckFailure } = await loaded.finish(ticket, query)
        const user = { ...readExternalUser(claims, oidc), emailCheckFailure }
        if (emailCheckFailure !== undefined)
          telemetry.event('warn', 'sso_email_unchecked', {
            user: user.name,
            message: emailCheckFailure,
          })
        return sessions.loginExternal(user, address)
      }),
  }
}
