/** A real OpenID Connect provider on loopback. Its only page asks for a name, and takes no password. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Provider } from 'oidc-provider'

export const oidcClient = { clientId: 'celeriac', clientSecret: 'a secret: with + and %' }

const page =
  '<!doctype html><html lang="en"><title>Company login</title><link rel="icon" href="data:,">' +
  '<form><label>Employee <input name="who"></label><button>Continue</button></form>'

export class OwnIdentityProvider {
  /** Claims by subject. */
  readonly people = new Map<string, Record<string, unknown>>()
  /** The tokens that it has given to clients. */
  readonly issued: string[] = []
  /** True: all connections are reset. */
  isDown = false
  readonly #server = createServer()

  get issuer(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** With `claimsIn: 'userinfo'`, the ID token has only `sub`; with `'id_token'`, there is no userinfo. */
  async start(redirectUri: string, claimsIn: 'id_token' | 'userinfo' = 'userinfo'): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    const key = generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ format: 'jwk' })
    const provider = new Provider(this.issuer, {
      clients: [
        {
          client_id: oidcClient.clientId,
          client_secret: oidcClient.clientSecret,
          redirect_uris: [redirectUri],
        },
        { client_id: 'public', token_endpoint_auth_method: 'none', redirect_uris: [redirectUri] },
      ],
      // One provider takes the secret only as Basic credentials, so that both ways are used.
      ...(claimsIn === 'id_token' && { clientAuthMethods: ['client_secret_basic', 'none'] }),
      jwks: { keys: [key] },
      cookies: { keys: ['cookie key'] },
      pkce: { required: () => true },
      claims: { profile: ['preferred_username', 'groups', 'realm_access'], email: ['email'] },
      features: { devInteractions: { enabled: false }, userinfo: { enabled: claimsIn === 'userinfo' } },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      findAccount: (_context, sub) => ({ accountId: sub, claims: () => ({ sub, ...this.people.get(sub) }) }),
    })
    provider.on('grant.success', ({ body }) => this.issued.push(body.access_token, body.id_token))
    const serve = provider.callback()
    this.#server.on('request', (request, response) => {
      if (this.isDown) request.socket.destroy()
      else if (request.url?.startsWith('/interaction/')) void this.#ask(provider, request, response)
      else void serve(request, response)
    })
    return this
  }

  /** Does what a new browser does at the provider. Returns the address to which the provider sends it back. */
  async signIn(url: string, who: string): Promise<URL> {
    const cookies = new Map<string, string>()
    let next = new URL(url)
    while (next.origin === this.issuer) {
      if (next.pathname.startsWith('/interaction/')) next.searchParams.set('who', who)
      const headers = { cookie: [...cookies.values()].join('; ') }
      const answer = await fetch(next, { redirect: 'manual', headers })
      for (const line of answer.headers.getSetCookie()) cookies.set(line.split('=')[0]!, line.split(';')[0]!)
      const [location, text] = [answer.headers.get('location'), await answer.text()]
      if (location === null) throw new Error(`the provider answered ${answer.status}: ${text}`)
      next = new URL(location, next)
    }
    return next
  }

  stop(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  async #ask(provider, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const accountId = new URL(request.url!, this.issuer).searchParams.get('who')
    if (accountId === null) return void response.writeHead(200, { 'content-type': 'text/html' }).end(page)
    if (!this.people.has(accountId))
      return provider.interactionFinished(request, response, {
        error: 'access_denied',
        error_description: 'not an employee',
      })
    const { params } = await provider.interactionDetails(request, response)
    const grant = new provider.Grant({ accountId, clientId: params.client_id })
    grant.addOIDCScope(params.scope)
    const result = { login: { accountId }, consent: { grantId: await grant.save() } }
    await provider.interactionFinished(request, response, result)
  }
}
