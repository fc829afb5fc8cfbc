import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { Provider } from 'oidc-provider'

export const CLIENT_SECRET = 'the-secret_of.cairn'
const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 })

/** A real OpenID provider on loopback, which signs `user` in without showing a form. */
export class OpenIdProvider {
  readonly issuer: string
  user = { sub: 'id-1', preferred_username: 'alice', groups: ['ops'] as string[] }
  /** Claims to replace in the ID token, which is then signed again. */
  wrongClaims: object | undefined
  /** Claims to add to the response of UserInfo, or `refused` for a response with status 401. */
  userInfo: object | 'refused' | undefined
  readonly #server: Server

  constructor(port: number, redirectUri: string) {
    this.issuer = `http://localhost:${port}`
    const provider = new Provider(this.issuer, {
      clients: [{ client_id: 'cairn', client_secret: CLIENT_SECRET, redirect_uris: [redirectUri] }],
      jwks: { keys: [privateKey.export({ format: 'jwk' })] },
      claims: { profile: ['preferred_username', 'groups'] },
      features: { devInteractions: { enabled: false } },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      findAccount: (_context, accountId) => ({ accountId, claims: () => this.user }),
    })
    provider.use(async (context, next) => {
      if (context.path.startsWith('/interaction/')) {
        const accountId = this.user.sub
        const grant = new provider.Grant({ accountId, clientId: 'cairn' })
        grant.addOIDCScope('openid profile')
        const result = { login: { accountId }, consent: { grantId: await grant.save() } }
        context.redirect(await provider.interactionResult(context.req, context.res, result))
        return
      }
      if (context.path === '/me' && this.userInfo === 'refused')
        context.headers.authorization = 'Bearer x'
      await next()
      if (context.path === '/me' && typeof this.userInfo === 'object')
        context.body = { ...(context.body as object), ...this.userInfo }
      const body = context.body as { id_token?: string } | undefined
      if (body?.id_token !== undefined && this.wrongClaims !== undefined)
        body.id_token = replaceClaims(body.id_token, this.wrongClaims)
    })
    const handle = provider.callback()
    this.#server = createServer((request, response) => void handle(request, response))
  }

  get flags(): readonly string[] {
    const roles = '--oidc.roles=ops=admin,dev=reader@public'
    return [`--oidc.issuer=${this.issuer}`, '--oidc.client-id=cairn', roles]
  }

  async start(): Promise<void> {
    await once(this.#server.listen(Number(new URL(this.issuer).port), '127.0.0.1'), 'listening')
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections()
  }
}

function replaceClaims(token: string, claims: object): string {
  const [header, payload = ''] = token.split('.')
  const all = { ...(JSON.parse(Buffer.from(payload, 'base64url').toString()) as object), ...claims }
  const signed = `${header}.${Buffer.from(JSON.stringify(all)).toString('base64url')}`
  return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`
}
