/** Dry runs and failed items on the embedded platform, with its Python worker. */
import { createClient, type Client } from '@celeriac/client'
import { beforeAll, expect, test } from 'vitest'
import { inProcessCommand } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'

let platform: Platform
let api: Client

const documentOf = (operators: object, edges = {}, top = {}): string =>
  JSON.stringify({ parameters: {}, ...top, dag: { operator_rels: edges, operator_details: operators } })
const sql = (query: string) => ({ algo_name: 'sql', params: { query } })
const python = (line: string, params = {}) => ({
  algo_name: 'python',
  params: { inputs: [], outputs: [], params, code: `def run(inputs, params, ctx):\n    ${line}\n` },
})

async function finish(submitted: Promise<{ readonly id: string }>) {
  const { id } = await submitted
  await platform.api.waitFor(id, ['succeeded', 'failed'])
  const run = await api.getRun(id)
  return { run, byId: Object.fromEntries(run.operators.map((each) => [each.id, each])) }
}

/** The platform must have no data sets yet. */
export function exerciseDryRuns(use: () => Platform): void {
  beforeAll(() => {
    platform = use()
    api = createClient({ server: platform.api.url, token: platform.api.token })
  })

  test('a dry run reports its effects, goes on without inventing values, and leaves nothing for a real run', async () => {
    const rows = {
      algo_name: 'python',
      cache: true,
      params: {
        inputs: [],
        code: 'import pandas as pd\ndef run(inputs, params, ctx):\n    return pd.DataFrame({"n": range(2 if ctx.is_dry_run else 3)})\n',
      },
    }
    const stored = {
      rows,
      store: { algo_name: 'write_dataset', params: { id: 5 } },
      count: sql('SELECT * FROM t1'),
    }
    const edges = { rows: ['store'], store: [{ target: 'count', target_index: 0 }] }
    const calls = {
      login: {
        http: {
          connection: 'erp',
          method: 'POST',
          path: '/login',
          body: { user: 'me', password: 'hunter2' },
        },
      },
      sync: { command: { connection: 'dbt', args: ['--session=${{ operators.login.session }}'] } },
      use: { ...python('pass', { status: '${{ operators.login.status }}' }), trigger_rule: 'all_done' },
      branch: { ...python('pass'), when: 'login.status IS NULL' },
      behind: { ...python('pass'), depends_on: 'branch' },
      mail: { task: 'mail.send', args: ['${{ item }}'], for_each: ['a', 'b'], depends_on: 'sync' },
      last: {
        ...python('ctx.value("dry", [ctx.is_dry_run, params["dry"]])', { dry: '${{ run.is_dry_run }}' }),
        depends_on: 'mail',
      },
    }
    const query = { name: 'tried', dry_run: true }
    const { run, byId } = await finish(api.submitRun(documentOf({ ...stored, ...calls }, edges), query))
    expect(run).toMatchObject({ state: 'succeeded', is_draft: true, is_dry_run: true })
    expect(byId).toMatchObject({
      store: {
        state: 'skipped',
        attempt: 0,
        skipped: 'dry run: it would write a data set with 2 rows: {"id":5}',
      },
      count: { state: 'succeeded', metrics: { rows: 2 } },
      login: { dry_run: { effects: ['request'], params: { body: { user: 'me', password: '***' } } } },
      sync: { dry_run: { effects: ['command'], needs: 'operators.login.session' } },
      use: { state: 'skipped', dry_run: { effects: [], needs: 'operators.login.status' } },
      branch: { state: 'skipped' },
      behind: { state: 'skipped' },
      mail: { state: 'skipped', dry_run: { effects: ['task'], params: { args: ['a'] } } },
      last: { values: { dry: [true, true] } },
    })
    expect((await api.listDatasets({})).items).toEqual([])
    const env = { CELERIAC_SERVER: platform.api.url, CELERIAC_API_TOKEN: platform.api.token }
    expect((await inProcessCommand(['status', run.id], env)).stdout).toContain(
      'login: dry run: it would send an HTTP request',
    )

    const real = documentOf(stored, edges)
    for (const reuse of [{}, { reuse: run.id }])
      await expect(
        api.submitRun(real, { name: 'tried', draft: true, only: 'count', ...reuse }),
      ).rejects.toMatchObject({ code: 'CONFLICT_OUTPUTS_UNAVAILABLE' })
    await finish(api.submitRun(real, { name: 'tried', draft: true }))
    expect((await api.listDatasets({})).items).toMatchObject([{ id: 5, rows: 3 }])
  })

  test('the child of a dry run is dry, and passes on the table that it would have written', async () => {
    const child = { rows: sql('SELECT 1 AS n'), store: { algo_name: 'write_dataset', params: { id: 6 } } }
    await api.registerDag(documentOf(child, { rows: ['store'] }, { name: 'child' }))
    const parent = { call: { run: { dag: 'child', output: 'store' } }, count: sql('SELECT * FROM t1') }
    const { byId } = await finish(
      api.submitRun(documentOf(parent, { call: [{ target: 'count', target_index: 0 }] }), { dry_run: true }),
    )
    expect(byId).toMatchObject({
      call: { state: 'skipped', warnings: [{ message: expect.stringContaining('store') }] },
      count: { metrics: { rows: 1 } },
    })
    await expect(api.getDataset(6)).rejects.toMatchObject({ status: 404 })
  })

  test('if items may fail, a later operator gets the tables of the others', async () => {
    const feeds = {
      ...sql('SELECT CAST(${{ item }} AS int) AS n'),
      for_each: ['1', 'broken', '3'],
      allow_failure: 'items',
    }
    const { run, byId } = await finish(
      api.submitRun(
        documentOf(
          { feeds, load: sql('SELECT * FROM t1') },
          { feeds: [{ target: 'load', target_index: 0 }] },
        ),
      ),
    )
    expect(run.state).toBe('succeeded')
    expect(byId).toMatchObject({
      feeds: { warnings: [{ code: 'items_failed' }] },
      load: { metrics: { rows: 2 } },
    })
    await expect(api.rerunRun(run.id, {})).rejects.toThrow('--from feeds.1')
  })
}
