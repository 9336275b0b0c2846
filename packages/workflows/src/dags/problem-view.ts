import type { ProblemView } from '@celeriac/contracts'
import type { Problem } from '@celeriac/dag'

/** A problem of a document as clients see it. */
export const problemView = (problem: Problem): ProblemView => ({
  ...problem,
  suggestion: problem.suggestion ?? null,
})
