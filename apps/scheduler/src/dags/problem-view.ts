import type { Problem, ProblemView } from '@celeriac/contracts'

/** A problem of a document as clients see it. */
export const problemView = (problem: Problem): ProblemView => ({
  ...problem,
  suggestion: problem.suggestion ?? null,
})
