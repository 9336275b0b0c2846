import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'

const everyS = 2
const ticking = 'upgrade-ticking'
const nightly = 'upgrade-nightly'

const documentOf = (name: string, hour: number | null): string => `
name: ${name}
${hour === null ? '' : `schedule: '0 ${hour} * * *'`}
dag:
  operator_list: [only]
  operator_rels: {}
  operator_details:
    only: {algo_name: algo_local_test_sleep, params: {seconds: 0, lines: ${hour ?? 0}}}
`

interface ScheduleView {
  readonly when: { readonly cron?: string }
}

interface Registered {
  readonly version: number
}

const register = (api: ApiClient, hour: number): Promise<Registered> =>
  api.json('POST', '/api/v1/dags', documentOf(nightly, hour), 'application/yaml')

/** Throws unless the document of this hour is what the platform has now, by any scheduler. */
async function expectNightly(apis: readonly ApiClient[], hour: number, version: number): Promise<void> {
  for (const api of apis) {
    const { when } = await api.json<ScheduleView>('GET', `/api/v1/schedules/${nightly}`)
    const newest = await api.json<Registered>('GET', `/api/v1/dags/${nightly}`)
    if (when.cron !== `0 ${hour} * * *` || newest.version !== version)
      throw new Error(`${nightly}: ${when.cron} and v${newest.version}, not hour ${hour} and v${version}`)
  }
}

/** A schedule that is due all the time, and one of a document in two versions. */
export async function makeSchedules(api: ApiClient): Promise<void> {
  await api.json('POST', '/api/v1/dags', documentOf(ticking, null), 'application/yaml')
  const ofTicking = { when: { every: everyS }, target: { dag: ticking }, catch_up: 'all' }
  await api.json('POST', '/api/v1/schedules', JSON.stringify({ name: ticking, ...ofTicking }))
  await register(api, 1)
  await register(api, 2)
  await expectNightly([api], 2, 2)
}

/** The hour of each version that has been published. */
const hours = new Map([
  [1, 1],
  [2, 2],
])

/** A release that compiles a document differently gives it a new version, but never a number that another document has. */
async function publishNightly(api: ApiClient, both: readonly ApiClient[], hour: number): Promise<number> {
  const { version } = await register(api, hour)
  if ((hours.get(version) ?? hour) !== hour) throw new Error(`number ${version} was given twice`)
  hours.set(version, hour)
  await expectNightly(both, hour, version)
  return version
}

/** Documents come to both versions in turn, and the newest is the same to both. */
export async function resubmitDocuments(old: ApiClient, now: ApiClient): Promise<void> {
  const both = [old, now]
  await expectNightly(both, 2, 2)
  const first = await publishNightly(now, both, 1)
  await publishNightly(old, both, 3)
  if ((await publishNightly(now, both, 1)) !== first)
    throw new Error('an unchanged document got a new version')
}

/** A draft takes a number that the old version must not give again, and is the newest version to neither. */
export async function runDraft(old: ApiClient, now: ApiClient): Promise<string[]> {
  const published = await publishNightly(now, [old, now], 2)
  const { id, dag_version: draft } = await now.json(
    'POST',
    '/api/v1/runs?draft=true',
    documentOf(nightly, 4),
    'application/yaml',
  )
  await now.waitFor(id, ['succeeded'])
  await expectNightly([old, now], 2, published)
  if (!((await publishNightly(old, [old, now], 5)) > draft))
    throw new Error(`the draft's number ${draft} was given again`)
  const sketch =
    'name: sketch\ndag: { operator_list: [read], operator_details: { read: { algo_name: algo_local_read_file, params: { data_id: 7 } } } }'
  const tried = await now.json<{ id: string }>(
    'POST',
    '/api/v1/runs?draft=true&numbered=false',
    sketch,
    'application/yaml',
  )
  await now.waitFor(tried.id, ['succeeded'])
  const { version } = await old.json<{ version: number }>('POST', '/api/v1/dags', sketch, 'application/yaml')
  if (version !== 1) throw new Error(`the first publication after an unnumbered draft is v${version}`)
  return [id, tried.id]
}

interface Firing {
  readonly due_at: string
  readonly state: string
}

/** Stops the schedule; the number of its firings, after a look that none is missing, twice or failed. */
export async function endSchedules(api: ApiClient): Promise<number> {
  await api.json('PATCH', `/api/v1/schedules/${ticking}`, JSON.stringify({ enabled: false }))
  const firings = await until(async () => {
    const path = `/api/v1/schedules/${ticking}/firings?limit=200`
    const items: Firing[] = []
    for (let query: string | null = ''; query !== null;) {
      const page = await api.json<{ items: Firing[]; next_cursor: string | null }>('GET', path + query)
      items.push(...page.items)
      query = page.next_cursor === null ? null : `&cursor=${encodeURIComponent(page.next_cursor)}`
    }
    const open = items.filter(({ state }) => state !== 'started')
    if (open.length > 0) throw new Error(`firings not started: ${JSON.stringify(open.slice(0, 5))}`)
    return items
  })
  const dueS = firings.map(({ due_at: dueAt }) => Date.parse(dueAt) / 1_000)
  const isWhole = dueS.every((due, index) => index === 0 || (dueS[index - 1] ?? 0) - due === everyS)
  if (!isWhole || dueS.length < 5) throw new Error(`due times are not each fired once: ${dueS.join(' ')}`)
  return dueS.length
}
