import type { PlanOperator } from '@celeriac/core'
import { documentWith, parse, parsed } from './documents.ts'

type Details = Readonly<Record<string, object>>

/** The compiled operators of a document without warnings, by id. */
export function compile(details: Details, top: object = {}): Record<string, PlanOperator> {
  const { plan, warnings } = parsed(documentWith(details, top))
  if (warnings.length > 0) throw new Error(JSON.stringify(warnings, null, 2))
  return Object.fromEntries(plan.operators.map((operator) => [operator.id, operator]))
}

/** `path: message` of each problem of a document that must be refused, without the path's common start. */
export function faults(details: Details, top: object = {}): string {
  const result = parse(documentWith(details, top))
  if (result.ok) throw new Error('the document was accepted')
  return result.problems
    .map(({ path, message }) => `${path.replace('dag.operator_details.', '')}: ${message}`)
    .join('\n')
}
