import { backfillSchema, runSchema } from '@celeriac/contracts'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

const document = join(import.meta.dirname, '../../../examples/sales.yaml')

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('distributed')).start({ schedulers: 1, workers: 1, concurrency: 1 })
})
afterAll(() => platform?.destroy())

async function printed(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await inProcessCli(platform, ...args)
  if (code !== 0) throw new Error(stdout + stderr)
  return stdout
}

test('a DAG is run with values, skips by its condition, and is backfilled', async () => {
  const refused = await inProcessCli(platform, 'run', document, '-p', 'day=monday')
  expect(refused.stderr).toContain('day must be a date')

  const region = "O'Hare\\' -- ${{ run.id }}\n北京"
  const { id } = runSchema.parse(
    JSON.parse(
      await printed('run', document, '-p', 'day=2024-01-01', '-p', `region=${region}`, '--watch', '--json'),
    ),
  )
  expect(await platform.api.json('GET', `/api/v1/runs/${id}/operators/orders/outputs/0`)).toMatchObject({
    preview: { rows: [[region, '2024-01-01', 0]] },
  })
  expect(await printed('status', id)).toContain('day="2024-01-01"')
  expect(await printed('explain', id, 'summary', '--json')).toContain(
    'is false, with orders.rows = 1, parameters.least_orders = 3',
  )

  const backfill = ['backfill', 'sales', '--every', '1d', '--max-active', '1', '--from', '2024-01-03', '--to']
  expect(await printed(...backfill, '2024-01-04', '--plan')).toContain('2 to run')
  const { items } = backfillSchema.parse(JSON.parse(await printed(...backfill, '2024-01-04', '--json')))
  const runs = await Promise.all(items.map((item) => platform.api.waitFor(item.run_id!, finalStates)))
  expect(runs.map(({ state, operators }) => [state, operators[1]?.state])).toEqual([
    ['succeeded', 'skipped'],
    ['succeeded', 'succeeded'],
  ])

  // Without a worker the next runs stay open.
  await platform.workers[0]!.stop()
  expect(await printed(...backfill, '2024-01-06')).toMatch(/2 submitted .* 2 kept/)
  expect(await printed(...backfill, '2024-01-06', '--cancel')).toContain('runs cancelled: 2')
})
