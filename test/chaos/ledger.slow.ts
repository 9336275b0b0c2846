import { test } from 'vitest'
import { expectLedgerToHold } from './expect-ledger.ts'

const kinds = ['worker_killed', 'worker_frozen', 'scheduler_killed', 'broker_killed'] as const
const size = { runs: 16, schedulers: 2, workers: 3 }

// `npm run chaos` has the long form on a shared directory.
test('through five faults with MinIO, 16 runs end right and every operator takes effect once', () =>
  expectLedgerToHold([...kinds, 'store_killed'], { ...size, seed: 20_261_226, usesS3: true }))
