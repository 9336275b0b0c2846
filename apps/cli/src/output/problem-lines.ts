import type { ProblemView } from '@celeriac/contracts'
import { z } from 'zod'
import type { Io } from '../io.ts'
import { usePlainNames } from './algorithm-name.ts'
import { legible } from './legible.ts'

/** Problems as compilers print them, so that editors can jump to them: `file:line:column: error code: message`. */
export const problemLines = (
  problems: readonly (ProblemView & { readonly file?: string | null })[],
  file: string,
  io: Io,
): string[] =>
  problems.flatMap((problem) => {
    const place = [legible(problem.file ?? file), problem.line, problem.column]
      .filter((part) => part !== null && part !== '')
      .join(':')
    const severity = io.paint(problem.severity === 'error' ? 'red' : 'yellow', problem.severity)
    // The problems of a document use the names that it uses.
    const message = place === '' ? usePlainNames(problem.message) : problem.message
    const head = `${place === '' ? '' : `${place}: `}${severity} ${io.paint('dim', problem.code)}: ${message}`
    const more = [problem.path === '' ? '' : `at ${legible(problem.path)}`, adviceOf(problem)].filter(
      (part) => part !== '',
    )
    return more.length === 0 ? [head] : [head, `    ${more.join('; ')}`]
  })

/** Of a data set the suggestion is a sentence; of a document it is what was meant. */
function adviceOf({ code, message, suggestion }: ProblemView): string {
  // Most messages say it themselves; programs read the field.
  if (suggestion === null || message.includes(suggestion)) return ''
  return code === 'dataset_malformed' ? suggestion : `did you mean ${suggestion}?`
}

/** `2 errors, 1 warning`. */
export function problemCount(problems: readonly ProblemView[]): string {
  const errors = problems.filter((problem) => problem.severity === 'error').length
  const counts = [plural(errors, 'error'), plural(problems.length - errors, 'warning')]
  return counts.filter((text) => text !== '').join(', ') || 'no problems'
}

const plural = (count: number, noun: string): string =>
  count === 0 ? '' : `${count} ${noun}${count === 1 ? '' : 's'}`

const rowProblems = z.array(
  z.object({
    path: z.string(),
    expected: z.string(),
    got: z.string(),
    suggestion: z.string().optional(),
  }),
)

/** What does not fit a model, or is missing, from `details.fields` of the server's fault; nothing for other details. */
export const rowProblemLines = (fields: unknown): string[] =>
  (rowProblems.safeParse(fields).data ?? []).map(({ path, expected, got, suggestion }) => {
    const advice = suggestion === undefined ? '' : `; ${suggestion}`
    return legible(`${path}: expected ${expected}, got ${got}${advice}`)
  })
