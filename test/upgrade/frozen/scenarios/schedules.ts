import { expect } from 'vitest'
import type { ApiClient } from '../../../support/api-client.ts'
import { until } from '../../../support/until.ts'
import { finish, get, patch, post, postDocument, rerun, upload, type Scenario } from '../scenario.ts'

const sleep = { algo_name: 'algo_local_test_sleep', params: { seconds: 0 } }
const publish = (api: ApiClient, name: string, head: object, only: object = sleep) =>
  postDocument(api, 'dags', { name, ...head, dag: { operator_list: ['only'], operator_details: { only } } })
const trigger = (api: ApiClient, name: string) => api.json('POST', `/api/v1/schedules/${name}/trigger`)
const listRuns = async (api: ApiClient, dag: string) => (await get(api, `runs?dag=${dag}`)).items

const untilSucceeded = (api: ApiClient, dag: string, count: number) =>
  until(async () =>
    expect((await listRuns(api, dag)).map(({ state }) => state)).toEqual(Array(count).fill('succeeded')),
  )

async function backfill(api: ApiClient, dag: string, day: string): Promise<string[]> {
  const { items } = await post(api, `dags/${dag}/backfill`, { from: day, to: day })
  for (const { run_id: id } of items) await finish(api, { id })
  return items.map(({ run_id: id }) => id)
}

/** A run that retention has deleted. */
export const expiredRuns: Scenario = {
  async leave(old) {
    await publish(old.api, 'expired', { schedule: '0 0 1 1 *' })
    // The first run is old enough to be deleted, and the second to lose its logs.
    for (const [day, days] of [
      ['2023-01-01', 365],
      ['2024-01-01', 60],
    ]) {
      const [id] = await backfill(old.api, 'expired', day)
      const age = `interval '${days} days'`
      await old.sql(
        `update runs set created_at = created_at - ${age}, finished_at = finished_at - ${age} where id = '${id}'`,
      )
    }
    await until(async () => {
      await post(old.api, 'retention')
      expect(await old.sql('select from retention_marks')).not.toEqual([])
      expect(await listRuns(old.api, 'expired')).toHaveLength(1)
    })
    return {}
  },
  async check({ api }) {
    expect(await backfill(api, 'expired', '2025-01-01')).toHaveLength(1)
  },
}

const kinds = {
  zone: { cron: '0 9 * * 1-5', timezone: 'America/Chicago' },
  interval: { every: '12h' },
  solar: { solar: { event: 'sunset', latitude: 52.5, longitude: 13.4 } },
  steps: { cron: '0 0 */2 * 5' },
}

export const times: Scenario = {
  async leave({ api }) {
    await upload(api, 'id=7&name=numbers', ['a,b', ...Array.from({ length: 100 }, (_, n) => `${n},${n % 7}`)])
    await publish(api, 'timed', {})
    const due = {}
    for (const [kind, when] of Object.entries(kinds)) {
      const name = `times-${kind}`
      due[name] = (await post(api, 'schedules', { name, when, target: { dag: 'timed' } })).next_due_at
    }
    await finish(api, await trigger(api, 'times-zone'))
    return due
  },
  async check({ api }, due) {
    for (const [name, dueAt] of Object.entries(due)) {
      // Enabling a schedule computes its next due time from the stored times.
      await patch(api, `schedules/${name}`, { enabled: false })
      expect((await patch(api, `schedules/${name}`, { enabled: true })).next_due_at, name).toBe(dueAt)
    }
  },
}

/** Followers of two daily sources, with and without `edition`. The plain one has heard from its first source. */
export const followers: Scenario = {
  async leave({ api }) {
    const heads = { plain: {}, paired: { edition: 2027 } }
    for (const [name, head] of Object.entries(heads)) {
      const sources = [`${name}-orders`, `${name}-prices`]
      for (const source of sources) await publish(api, source, { ...head, schedule: '0 0 * * *' })
      await publish(api, `${name}-report`, { ...head, schedule: { after: sources.map((dag) => ({ dag })) } })
    }
    await trigger(api, 'plain-orders')
    await untilSucceeded(api, 'plain-orders', 1)
    await backfill(api, 'paired-orders', '2026-01-05')
    return { names: Object.keys(heads) }
  },
  async check({ api }, { names }) {
    for (const name of names) expect(await listRuns(api, `${name}-report`)).toEqual([])
    await trigger(api, 'plain-prices')
    await untilSucceeded(api, 'plain-report', 1)
    if (!names.includes('paired')) return
    // A backfill of a time before the follower existed does not start it.
    await backfill(api, 'paired-prices', '2026-01-05')
    for (const source of ['paired-orders', 'paired-prices']) await trigger(api, source)
    await untilSucceeded(api, 'paired-report', 1)
  },
}

const dividing = (more = {}) => ({
  algo_name: 'python',
  retries: 0,
  params: { outputs: [], code: 'def run(inputs, params): 1 / 0' },
  ...more,
})

/** Failures that are not dealt with: a due time that blocks the next, a failed item, a failed rerun and their notifications. */
export const unfinished: Scenario = {
  async leave(old) {
    const { api } = old
    const head = { schedule: { every: 2, after: 'previous' }, notify: { on_failure: 'reports' } }
    await publish(api, 'blocked', head, dividing())
    const { id } = await until(
      async () => (await listRuns(api, 'blocked')).find(({ state }) => state === 'failed').id,
    ).then((found) => ({ id: found }))
    await patch(api, 'schedules/blocked', { enabled: false })
    await expect(rerun(api, id)).rejects.toThrow('is failed')
    await publish(
      api,
      'items',
      {},
      dividing({
        params: {
          outputs: [],
          params: { by: '${{ item }}' },
          code: 'def run(inputs, params): 1 / params["by"]',
        },
        for_each: [0, 1],
        allow_failure: 'items',
      }),
    )
    await finish(api, await post(api, 'dags/items/runs'))
    await publish(
      api,
      'asking',
      { notify: { on_failure: 'reports', deadline: '1d' } },
      { wait: { approval: { message: 'Go on?', notify: 'reports' } } },
    )
    const waiting = await post(api, 'dags/asking/runs')
    return { id, waiting: waiting.id }
  },
  async check({ api }, { id, waiting }) {
    await expect(rerun(api, id)).rejects.toThrow('division by zero')
    await post(api, `runs/${waiting}/operators/only/approve`)
    await finish(api, { id: waiting })
  },
}
