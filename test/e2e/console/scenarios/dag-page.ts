import type { DagGridView } from '@celeriac/contracts/http'
import type { Locator, Page } from 'playwright-core'
import { expect } from 'vitest'
import { registerDag } from '../../../support/editor.ts'
import { inProcessCli } from '../../../support/in-process-cli.ts'
import type { Platform } from '../../../support/platform.ts'
import { openConsole, type Scene } from './scene.ts'

export const patience = { timeout: 120_000, interval: 250 }
export const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true })

export async function countStates(platform: Platform, dag: string): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  for (const { state } of (await platform.api.json<DagGridView>('GET', `/api/v1/dags/${dag}/grid`)).items)
    counts[state] = (counts[state] ?? 0) + 1
  return counts
}

/** With `fail: 1`, the first attempt of `load` fails and a rerun succeeds. */
const sales = `schedule: '0 2 * * *'
parameters: { fail: 0 }
dag:
  operator_rels: { load: [publish] }
  operator_details:
    load:
      algo_name: algo_local_test_fail
      retries: 0
      params: { fail_attempts: '\${{ parameters.fail }}', message: the warehouse is down }
    publish: { wait: 0s }
`

export async function rerunFailedDays(scene: Scene): Promise<void> {
  const { platform } = scene
  await registerDag(platform.api, 'sales', sales)
  const ranges = [
    ['01-01', '01-09', 0],
    ['01-10', '01-15', 1],
    ['01-16', '02-04', 0],
    ['02-05', '02-14', 1],
    ['02-15', '02-23', 0],
  ]
  for (const [from, to, fail] of ranges)
    await platform.api.json(
      'POST',
      '/api/v1/dags/sales/backfill',
      JSON.stringify({
        from: `2024-${from}`,
        to: `2024-${to}`,
        parameters: { fail },
        max_active: 8,
      }),
    )
  await expect.poll(() => countStates(platform, 'sales'), patience).toEqual({ succeeded: 38, failed: 16 })
  const plan = await inProcessCli(platform, 'dags', 'rerun', 'sales', '--from', '2024-02-01', '--plan')
  expect(plan.stdout).toContain('plan (nothing was changed): 10 rerun')

  const console = await openConsole(scene)
  const page = await console.goto('/dags')
  await page.getByRole('link', { name: /^Feb 14, 2024 02:00:00 · failed/ }).waitFor()
  expect(await console.findings()).toEqual([])
  await page.getByRole('link', { name: 'sales', exact: true }).click()
  await page.getByText('54 runs').waitFor()

  // The keyboard goes from the head of the latest run to the latest failure, which opens with its error and log.
  await page.getByRole('grid').focus()
  for (const key of [...Array<string>(9).fill('ArrowLeft'), 'ArrowDown', 'ArrowDown', 'Enter'])
    await page.keyboard.press(key)
  const panel = page.getByRole('complementary', { name: 'Details of the cell' })
  await panel.getByText('Feb 14, 2024 02:00:00 · v1').waitFor()
  await panel.getByText('the warehouse is down').first().waitFor()
  await panel.getByRole('searchbox').waitFor()
  expect(await console.findings()).toEqual([])
  await page.keyboard.press('Escape')

  await button(page, 'Rerun 16 failed').click()
  await page.getByText('will rerun').first().waitFor()
  expect(await console.findings()).toEqual([])
  await button(page, 'Rerun 16 runs').dblclick()
  await page.getByText('16 runs were started again.').waitFor()
  await page.locator('button:focus', { hasText: 'Done' }).waitFor()
  await page.keyboard.press('Escape')
  await expect.poll(() => countStates(platform, 'sales'), patience).toEqual({ succeeded: 54 })
  await page
    .getByRole('gridcell', { name: /^load · Feb 14, 2024 02:00:00 · succeeded · .* · attempt 2$/ })
    .waitFor()
  expect(await console.findings()).toEqual([])
}
