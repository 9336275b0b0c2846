import type { ModelView } from '@celeriac/contracts/http'
import { compareSignatures, type SignatureChange } from '@celeriac/core'

const maxChanges = 10

const sentences: Record<SignatureChange['kind'], (change: SignatureChange) => string> = {
  added: ({ column, to }) => `has the new input ${column} (${to})`,
  removed: ({ column }) => `no longer reads ${column}`,
  retyped: ({ column, from, to }) => `takes ${column} as ${to} instead of ${from}`,
  required: ({ column }) => `no longer accepts a missing ${column}`,
  narrowed: ({ column }) => `no longer accepts some values of ${column}`,
  rezoned: ({ column }) => `reads ${column} in another time zone, so the same time can get another answer`,
  strict: () => 'refuses rows that have warnings',
  reordered: () => 'has its inputs in another order; rows sent as lists without `columns` must follow it',
  output_removed: ({ column }) => `no longer returns ${column}`,
  output_retyped: ({ column, from, to }) => `returns ${column} as ${to} instead of ${from}`,
}

/** One warning for each difference that the callers of `before` will notice in `after`. */
export function describeDifferences(before: ModelView, after: ModelView): string[] {
  const changes = compareSignatures(before.signature, after.signature) ?? []
  const lines = changes.slice(0, maxChanges).map((change) => {
    const effect = change.isRefused ? `; requests written for version ${before.version} can get 422` : ''
    return `version ${after.version} ${sentences[change.kind](change)}${effect}`
  })
  return changes.length > maxChanges
    ? [...lines, `and ${changes.length - maxChanges} more differences`]
    : lines
}
