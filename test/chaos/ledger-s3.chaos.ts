import { expect, test } from 'vitest'
import { summaryOf } from './report.ts'
import { runChaos } from './run-chaos.ts'

// The long form is `npm run chaos -- --s3`.
test('without a shared directory and with MinIO killed too, every run ends right and every operator takes effect once', async () => {
  const report = await runChaos({
    seed: 20_261_226,
    runs: 30,
    faults: 5,
    schedulers: 2,
    workers: 3,
    concurrency: 2,
    usesS3: true,
    kinds: ['worker_killed', 'worker_frozen', 'scheduler_killed', 'broker_killed', 'store_killed'],
  })
  expect(report.violations, summaryOf(report)).toEqual([])
  expect(report.faults.map(({ kind }) => kind)).toContain('store_killed')
  expect(report.handedOver).toBeGreaterThan(0)
})
