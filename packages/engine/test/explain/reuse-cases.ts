import type { Reuse } from '@celeriac/core'
import { aResult, RunHarness } from '../../../core/test/builders.ts'

const changes = [{ field: 'params.C', was: '1', is: '2' }, { field: 'code' }]

function ended(reuse: Reuse): RunHarness {
  const harness = new RunHarness([{ id: 'fit' }]).start()
  const result = aResult(reuse.kind === 'left_out' ? { reuse, skipped: '' } : { reuse })
  harness.send({ type: 'succeeded', ordinal: 0, attempt: 1, result, worker: null, startedAt: null })
  return harness
}

/** What `explain` says, and a run whose operator `fit` gives cause to. */
export const reuseCases: readonly (readonly [string, RunHarness])[] = [
  ['came from the cache; run r1 computed them', ended({ kind: 'hit', run: 'r1' })],
  ['differs from run r1 in params.C (1 → 2), code', ended({ kind: 'miss', run: 'r1', changes })],
  ['it had no cached outputs', ended({ kind: 'miss' })],
  ['the cache was not used: it deploys', ended({ kind: 'bypassed', why: 'it deploys' })],
  ['has changed in params.C', ended({ kind: 'taken', run: 'r1', changes })],
  ['outside the part of the DAG', ended({ kind: 'left_out' })],
]
