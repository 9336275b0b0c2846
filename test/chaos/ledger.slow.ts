import { test } from 'vitest'
import { expectLedgerToHold } from './expect-ledger.ts'

const kinds = ['worker_killed', 'worker_frozen', 'scheduler_killed', 'broker_killed'] as const
const size = { runs: 30, schedulers: 2, workers: 3 }

test('through four faults, 30 runs end right and every operator takes effect once', () =>
  expectLedgerToHold(kinds, { ...size, seed: 20_261_121 }))

test('through five faults with MinIO, 30 runs end right and every operator takes effect once', () =>
  expectLedgerToHold([...kinds, 'store_killed'], { ...size, seed: 20_261_226, usesS3: true }))
