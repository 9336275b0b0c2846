import type { ApiClient } from '../../support/api-client.ts'
import { until } from '../../support/until.ts'
import type { Site } from './site.ts'

/**
 * One kind of stored data. `leave` runs once, against the release, and returns notes that are frozen with the data. `check`
 * runs against this version, for every set that has such notes. So it must keep working with the notes of every release.
 */
export interface Scenario {
  leave(old: Site): Promise<object>
  check(now: Site, notes): Promise<void>
}

export const get = (api: ApiClient, path: string) => api.json('GET', `/api/v1/${path}`)
export const post = (api: ApiClient, path: string, body = {}) =>
  api.json('POST', `/api/v1/${path}`, JSON.stringify(body))
export const put = (api: ApiClient, path: string, body = {}) =>
  api.json('PUT', `/api/v1/${path}`, JSON.stringify(body))
export const patch = (api: ApiClient, path: string, body: object) =>
  api.json('PATCH', `/api/v1/${path}`, JSON.stringify(body))

export const postDocument = (api: ApiClient, path: string, document: object | string) =>
  api.json(
    'POST',
    `/api/v1/${path}`,
    typeof document === 'string' ? document : JSON.stringify(document),
    'application/yaml',
  )

export const upload = (api: ApiClient, query: string, lines: readonly string[]) =>
  api.json('POST', `/api/v1/datasets?${query}`, `${lines.join('\n')}\n`, 'text/csv')

/** Waits for the run to succeed, and fails as soon as it has ended otherwise. */
export async function finish(api: ApiClient, { id }) {
  await api.waitFor(id, ['succeeded', 'failed', 'cancelled'])
  return api.waitFor(id, ['succeeded'], 0)
}

/** A rerun is a message, so the run keeps its former state for a moment. */
export async function rerun(api: ApiClient, id: string, body = {}) {
  const countAttempts = async () =>
    (await api.run(id)).operators.reduce((sum, { attempt }) => sum + attempt, 0)
  const before = await countAttempts()
  await post(api, `runs/${id}/rerun`, body)
  await until(async () => {
    if ((await countAttempts()) === before) throw new Error(`the rerun of ${id} has not begun`)
  })
  return finish(api, { id })
}
