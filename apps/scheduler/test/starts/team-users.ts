import { tokenScopes } from '@celeriac/core'
import { tokenOf } from '../api/a-token.ts'
import type { Installation } from './installation.ts'

export function createUsers(site: Installation) {
  /** Calls the API as `site.call` does, with another token. */
  const withToken =
    (token: string, team?: string) => async (method: string, path: string, body?: object | string) => {
      const type =
        typeof body !== 'string'
          ? 'application/json'
          : path.startsWith('datasets')
            ? 'text/csv'
            : 'application/yaml'
      const response = await fetch(`${site.access.server}/api/v1/${path}`, {
        method,
        headers: {
          authorization: `Bearer ${token}`,
          'content-type': type,
          ...(team && { 'x-celeriac-team': team }),
        },
        ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
      })
      if (!response.ok) throw new Error(`${response.status} ${await response.text()}`)
      return response.json()
    }

  async function addUser({ default: ownRole = 'viewer', ...roles }) {
    const token = await tokenOf(site.store, ownRole, { kind: 'session', role: 'admin', scopes: tokenScopes })
    const { username } = (await withToken(token)('GET', 'auth/me')).user
    for (const [team, role] of Object.entries(roles))
      await site.call('PUT', `teams/${team}/members/${username}`, { role })
    return Object.assign(withToken(token), { token, username })
  }

  return { withToken, addUser }
}

export const dag = (name: string, operators: object, top = {}): string =>
  JSON.stringify({ name, ...top, dag: { operator_details: operators } })
export const step = { algo_name: 'pass_through' }
