import { changesInWords, type Reuse } from '@celeriac/core'
import { reason, type Reason } from './explanation.ts'

/** Adds to `end`, the usual account of a success or a skip, or replaces it where the operator had no attempt. */
export function withReuse(end: Reason, reuse: Reuse | undefined): Reason[] {
  if (reuse === undefined) return [end]
  const { run = null, changes = [], why = '' } = reuse
  const fields = changesInWords(changes)
  const details = { run, changes, fields }
  switch (reuse.kind) {
    case 'hit':
      return [reason('cache_hit', `its outputs came from the cache; run ${run} computed them`, { run }), end]
    case 'miss':
      return changes.length === 0
        ? [end, reason('cache_empty', 'it ran because it had no cached outputs')]
        : [reason('cache_miss', `it ran because it differs from run ${run} in ${fields}`, details), end]
    case 'bypassed':
      return [end, reason('cache_bypassed', `the cache was not used: ${why}`, { why })]
    case 'taken': {
      const taken = reason('taken', `it did not run; its outcome was reused from run ${run}`, { run })
      if (changes.length === 0) return [taken]
      return [taken, reason('taken_outdated', `since then it has changed in ${fields}`, details)]
    }
    case 'left_out':
      return [reason('left_out', 'it is outside the part of the DAG selected for this run')]
  }
}
