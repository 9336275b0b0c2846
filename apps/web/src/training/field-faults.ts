import type { ProblemView } from '@celeriac/contracts/http'
import { ApiError } from '../api/client.ts'
import { problemText } from '../text/server-text.ts'

/** What the server found wrong, at the fields it belongs to, and what belongs to none of them. */
export interface FieldFaults {
  readonly at: (path: string) => string | null
  /** For {@link Fault}: what no field of the form shows. Null when each problem stands at its field. */
  readonly rest: Error | null
}

const pathOf = ({ path }: ProblemView): string => path.replace(/^(body|query)\./, '')
const isWithin = (path: string, field: string): boolean => path === field || path.startsWith(`${field}.`)

/** @param fields paths of the form's fields; a problem below one of them (`features.0`) belongs to it */
export function fieldFaults(error: unknown, fields: readonly string[]): FieldFaults {
  const none: FieldFaults = { at: () => null, rest: error instanceof Error ? error : null }
  if (!(error instanceof ApiError) || error.problems.length === 0) return none
  const problems = error.problems.filter(({ severity }) => severity === 'error')
  const left = problems.filter((problem) => !fields.some((field) => isWithin(pathOf(problem), field)))
  return {
    at: (field) =>
      problems
        .filter((problem) => isWithin(pathOf(problem), field))
        .map(problemText)
        .join(' · ') || null,
    rest: left.length === 0 ? null : error,
  }
}
