import { expect, onTestFinished, test } from 'vitest'
import { gridExamples } from '../../../scheduler/src/api/examples/grid.ts'
import { stubServer } from '../cli-harness.ts'

test('dags rerun sends the runs that a slow server has not reached again, in their order', async () => {
  const grid = gridExamples['DagGrid']
  const ids = ['a', 'b', 'c']
  const server = await stubServer(({ url, body }) => {
    if (url.includes('/grid'))
      return { body: { ...grid, items: ids.map((id) => ({ ...grid.items[0], id })), next_cursor: null } }
    const { runs, dry_run: isPlan } = JSON.parse(body)
    const items = runs.map((id, index) => ({
      run_id: id,
      dag_name: 'sales',
      at: null,
      is_outdated: false,
      ...(isPlan || index === 0 ? { outcome: 'rerun' } : { outcome: 'refused', reason: 'time_limit' }),
    }))
    return { body: { action: 'rerun', dry_run: isPlan, items } }
  })
  onTestFinished(() => server.close())
  const { out } = await server.run('dags', 'rerun', 'sales', '--all', '--json')
  expect(JSON.parse(out).items).toMatchObject(ids.map(() => ({ outcome: 'rerun' })))
  expect(server.asked.slice(-3).map(({ body }) => JSON.parse(body).runs.join(''))).toEqual(['abc', 'bc', 'c'])
})

test('rerun --plan names an older file and a held version, and starts nothing', async () => {
  const datasets = [{ id: 50, name: 'loans', sha256: null, is_read: true, is_current: false }]
  const deployment = { alias: null, held: 'backfill', is_served: false }
  const effects = [
    { operator_id: 'deploy', kind: 'deployment', target: 'risk', is_skipped: false, deployment },
  ]
  const server = await stubServer(() => ({
    body: { reuse: null, context: null, operators: [], datasets, effects },
  }))
  onTestFinished(() => server.close())
  const id = '01a1fc1c-c625-74b9-83de-9685714d747d'
  const { out } = await server.run('rerun', id, '--plan')
  expect(out).toContain('reads an older file of data set 50 (loans)')
  expect(out).toContain('deploy registers a model version: risk (held: backfill)')
  expect(server.asked.map(({ url }) => url)).toEqual([`/api/v1/runs/${id}/rerun-plans`])
})

test.for(['--plan', '--all'])(
  'dags rerun %s names a later run that has written the same target',
  async (flag) => {
    const later = { run_id: 'b', due_at: '2026-01-02T00:00:00.000Z' }
    const effects = [
      { operator_id: 'store', kind: 'database', target: 't', is_skipped: false, later_write: later },
    ]
    const server = await stubServer(({ url, body }) => {
      if (url.includes('/grid')) return { body: { ...gridExamples['DagGrid'], next_cursor: null } }
      const { runs, details, dry_run: isPlan } = JSON.parse(body)
      const item = { run_id: runs[0], dag_name: 'sales', at: null, is_outdated: false, outcome: 'rerun' }
      return { body: { action: 'rerun', dry_run: isPlan, items: [{ ...item, ...(details && { effects }) }] } }
    })
    onTestFinished(() => server.close())
    const { out } = await server.run('dags', 'rerun', 'sales', flag)
    expect(out).toContain('store may overwrite newer data: run b, due 2026-01-02')
  },
)
