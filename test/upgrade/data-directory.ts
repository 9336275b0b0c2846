import { deepStrictEqual } from 'node:assert/strict'
import { mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'
import { leaveCatalog } from './catalog.ts'
import { leaveOwnTraining } from './own-training.ts'
import { logOldModel, recordPredictions, replayPredictions } from './predictions.ts'
import { cacheOldData } from './scheduling.ts'
import { leaveRecords } from './records.ts'
import { hasEditions, hasTeams, hasWorkflows, Service, thisVersion, type Version } from './version.ts'
import { eagerViews } from './views.ts'
import { leaveWaitingRun } from './waiting-run.ts'
import { checkDefaultTeam } from './teams.ts'

const token = 'test-token'
const name = 'upgrade-directory'
const table = [
  'size,colour,kind',
  ...Array.from({ length: 200 }, (_, row) => `${row % 37},${row % 5},${row % 37 > 18 ? 'big' : 'small'}`),
  '',
].join('\n')
const rows = [0, 18, 19, 36].map((size) => ({ size, colour: size % 5 }))

const document = `
name: ${name}
schedule: {cron: '0 2 * * *', timezone: Europe/Berlin}
dag:
  operator_list: [read, fit, deploy]
  operator_rels:
    read: [{target: fit, source_index: 0, target_index: 0}]
    fit: [{target: deploy, source_index: 0, target_index: 0}]
  operator_details:
    read: {algo_name: algo_local_read_file, params: {data_id: 7}}
    fit: {algo_name: algo_local_model_gbdt, params: {y_col: kind}}
    deploy: {algo_name: algo_local_model_deploy, params: {name: ${name}, alias: champion}}
`

/** What users of the directory see of it; newer versions may say more. */
async function contentsOf(api: ApiClient, runId: string): Promise<object> {
  const get = (path: string) => api.json<Record<string, unknown>>('GET', `/api/v1/${path}`)
  const { state, operators } = await api.run(runId)
  const { when, target, next_due_at: nextDueAt } = await get(`schedules/${name}`)
  const { columns, bytes } = await get('datasets/7')
  const body = JSON.stringify({ rows })
  // Workers for predictions may be there later than the server.
  const { predictions } = await until(() =>
    api.json<{ predictions: unknown }>('POST', `/api/v1/models/${name}/predict`, body),
  )
  const outputs = operators.map(({ id, attempt, outputs: written }) => [id, attempt, written])
  return { state, outputs, when, target, nextDueAt, columns, bytes, predictions }
}

async function openToOthers(directory: string): Promise<readonly string[]> {
  const entries = await readdir(directory, { recursive: true })
  const modes = await Promise.all(entries.map(async (entry) => (await stat(join(directory, entry))).mode))
  return entries.filter((_, index) => ((modes[index] ?? 0) & 0o077) !== 0)
}

/**
 * A data directory that an older `standalone` has written is whole under this version, works, and is closed to others,
 * even after it was moved.
 */
export async function openOldDirectory(old: Version, log: (line: string) => void): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-upgrade-'))
  const moved = `${directory}-moved`
  const env = { CELERIAC_DATA_DIR: directory, CELERIAC_LOG_LEVEL: 'warn', CELERIAC_API_TOKEN: token }
  const start = async (version: Version): Promise<{ service: Service; api: ApiClient }> => {
    const service = await Service.start(version, ['standalone'], {
      ...env,
      ...(version === old && hasWorkflows(old) && eagerViews),
    })
    return { service, api: new ApiClient(service.url, token) }
  }
  let running: Service | null = null
  try {
    const before = await start(old)
    running = before.service
    await before.api.json('POST', '/api/v1/datasets?id=7&name=kinds', table, 'text/csv')
    const { id } = await before.api.submit(document)
    await before.api.waitFor(id, ['succeeded'])
    const written = await contentsOf(before.api, id)
    const finishWaitingRun = hasWorkflows(old) ? await leaveWaitingRun(before.api, old) : null
    const finishTraining = hasTeams(old) ? await leaveOwnTraining(before.api) : null
    const recorded = hasTeams(old) ? await recordPredictions(before.api) : []
    const checkRecords = hasEditions(old) ? await leaveRecords(before.api, old) : null
    const checkCatalog = hasTeams(old) ? await leaveCatalog(before.api) : null
    await running.stop()
    await rename(directory, moved)
    env.CELERIAC_DATA_DIR = moved
    const { service, api } = await start(thisVersion)
    running = service
    deepStrictEqual(
      await contentsOf(api, id),
      JSON.parse(JSON.stringify(written).replaceAll(directory, moved)),
    )
    await (checkCatalog ? checkCatalog(api) : checkDefaultTeam(api, name))
    await checkRecords?.(api)
    await finishTraining?.(api)
    await replayPredictions(api, recorded)
    if (hasTeams(old)) await logOldModel(api)
    await finishWaitingRun?.(api)
    // The old model, which is a pickle alone, and its table are the inputs of this version's operator.
    await api.json('POST', `/api/v1/runs/${id}/rerun`, '{"from":"deploy"}')
    await until(async () => {
      const deploy = (await api.run(id)).operators.find((operator) => operator.id === 'deploy')
      deepStrictEqual([deploy?.state, deploy?.attempt], ['succeeded', 2])
    })
    const again = await api.json<{ id: string }>('POST', `/api/v1/dags/${name}/runs`, '{}')
    await api.waitFor(again.id, ['succeeded'])
    const named = await api.submit(`edition: 2027${document.replace('data_id: 7', 'dataset: kinds')}`)
    await api.waitFor(named.id, ['succeeded'])
    await cacheOldData(api, old)
    const replaced = await api.json<{ id: number }>(
      'POST',
      '/api/v1/datasets?id=kinds&replace=true',
      table,
      'text/csv',
    )
    deepStrictEqual(replaced.id, 7)
    await running.stop()
    deepStrictEqual(await openToOthers(moved), [])
    log('a moved data directory of the old version is whole, works and is closed to others')
  } finally {
    await running?.stop('SIGKILL')
    for (const each of [directory, moved]) await rm(each, { recursive: true, force: true })
  }
}
