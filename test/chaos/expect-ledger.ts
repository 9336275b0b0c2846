import { expect } from 'vitest'
import type { FaultKind } from './faults.ts'
import { summaryOf } from './report.ts'
import { runChaos, type ChaosOptions } from './run-chaos.ts'

type Size = Omit<ChaosOptions, 'kinds' | 'faults' | 'concurrency'>

/** Causes each of these faults once while the runs go on, and checks the ledger. */
export async function expectLedgerToHold(kinds: readonly FaultKind[], size: Size): Promise<void> {
  const report = await runChaos({ ...size, kinds, faults: kinds.length, concurrency: 2 })
  expect(report.violations, summaryOf(report)).toEqual([])
  expect(report.faults.map(({ kind }) => kind).toSorted()).toEqual(kinds.toSorted())
  // Long operators are handed over from delivery to lease, so that both are broken.
  expect(report.handedOver).toBeGreaterThan(0)
}
