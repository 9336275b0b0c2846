import { deepStrictEqual, ok, rejects } from 'node:assert/strict'
import { ApiClient } from '../support/api-client.ts'

/** Checks that what an old release has stored belongs to the default team, and leaves one team behind. */
export async function checkDefaultTeam(api: ApiClient, dag: string): Promise<void> {
  const requireOwner = async (owner: string | undefined): Promise<void> => {
    for (const list of ['dags', 'runs', 'datasets', 'models', 'schedules']) {
      const { items } = await api.json<{ items: { team?: string }[] }>('GET', `/api/v1/${list}`)
      ok(items.length > 0 || list === 'schedules', `the old release has left no ${list}`)
      for (const { team } of items) deepStrictEqual(team, owner, `one of the ${list} belongs to ${team}`)
    }
  }
  await requireOwner(undefined)
  await api.json('PUT', '/api/v1/teams/growth', '{"private":true}')
  await requireOwner('default')
  const user = JSON.stringify({ username: 'growth-editor', password: 'a long dummy password' })
  await api.json('POST', '/api/v1/users', user)
  await api.json('PUT', '/api/v1/teams/growth/members/growth-editor', '{"role":"editor"}')
  const { token } = await api.json<{ token: string }>('POST', '/api/v1/auth/login', user)
  await rejects(
    new ApiClient(api.url, token).json('POST', `/api/v1/dags/${dag}/runs`, '{}'),
    /belongs to the team default/,
  )
  await api.json('DELETE', '/api/v1/teams/growth')
}
