import type { JsonObject, JsonValue } from '@celeriac/core'
import type { DagDocument, Point } from '../document.ts'
import { type FlowKind, isWait, newFlowDetails } from '../flow-operators.ts'
import { changeDag } from './change-dag.ts'
import { newOperatorId } from './operator-ids.ts'

export interface NewOperator {
  /** `algo_name` of an algorithm, the name of a Celery task, or a kind of flow operator. */
  readonly what: { readonly algorithm: string } | { readonly task: string } | { readonly flow: FlowKind }
  readonly at: Point
  /** Its name in the language of the page. Written only into documents whose operators have names. */
  readonly title?: string
  readonly params?: JsonObject
  /** Default: `newOperatorId`. */
  readonly id?: string
}

export const wholePoint = ({ x, y }: Point): { readonly x: number; readonly y: number } => ({
  x: Math.round(x) + 0, // no negative zero: JSON has none
  y: Math.round(y) + 0,
})

/** The name that the id is made from, and the first details. */
function startOf(what: NewOperator['what']): readonly [string, JsonObject] {
  if ('task' in what) return [what.task, { task: what.task }]
  if ('algorithm' in what) return [what.algorithm, { algo_name: what.algorithm }]
  const { flow } = what
  const name = flow === 'run' ? 'child' : isWait(flow) && flow !== 'approval' ? 'wait' : flow
  return [name, newFlowDetails(flow)]
}

export function addOperator(
  document: DagDocument,
  { what, at, title, params, id }: NewOperator,
): DagDocument {
  const [name, start] = startOf(what)
  const own = id ?? newOperatorId(document, name)
  if (document.operators.has(own)) return document
  const hasTitles = [...document.operators.values()].some((operator) => operator.title !== null)
  const details: Record<string, JsonValue> = { ...start }
  if (hasTitles && title !== undefined) details['cn_name'] = title
  details['coordinate'] = { ...wholePoint(at) }
  if (params !== undefined && Object.keys(params).length > 0) details['params'] = params
  return changeDag(document, (parts) => ({
    list: [...parts.list, own],
    details: { ...parts.details, [own]: details },
  }))
}
