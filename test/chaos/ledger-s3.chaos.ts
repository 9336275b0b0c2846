import { test } from 'vitest'
import { expectLedgerToHold } from './expect-ledger.ts'

// These faults reach the store, where the first commit of an attempt must stand. ledger.chaos.ts has the others.
test('without a shared directory and with MinIO killed too, every run ends right and every operator takes effect once', () =>
  expectLedgerToHold(['worker_frozen', 'store_killed'], {
    seed: 20_261_226,
    runs: 8,
    openRuns: 3,
    schedulers: 1,
    workers: 2,
    usesS3: true,
    racesCommits: true,
  }))
