import { test } from 'vitest'
import { expectLedgerToHold } from './expect-ledger.ts'

// The longer forms are ledger.slow.ts and `npm run chaos`.
test('with workers, schedulers and the broker broken, every run ends right and every operator takes effect once', () =>
  expectLedgerToHold(['worker_killed', 'scheduler_killed', 'broker_killed'], {
    seed: 20_261_121,
    runs: 15,
    openRuns: 4,
    schedulers: 2,
    workers: 2,
  }))
