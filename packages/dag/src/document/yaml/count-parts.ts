import { type Event, EVENT_ID, getScalarValue } from 'js-yaml'
import type { DagLimits } from '../limits.ts'
import type { ProblemReport } from '../problems/problem-list.ts'

/** An open collection: the document, `dag`, a section of it, the edges of one source. Deeper ones are only counted. */
interface Level {
  readonly at: number
  readonly isMapping: boolean
  awaitsKey: boolean
  key: string
  items: number
}

const deepest = 4

/**
 * Counts operators and edges by the parser's events alone, so that a document beyond the limits is refused before
 * anything is built from it. Up to twice the operators that are allowed are let through: what else is wrong with such
 * a document is worth a look.
 */
export function partsBeyondLimits(
  source: string,
  events: readonly Event[],
  limits: DagLimits,
): ProblemReport | null {
  const levels: Level[] = []
  let depth = 0
  let edges = 0
  for (const event of events) {
    if (event.type === EVENT_ID.DOCUMENT) continue
    if (event.type === EVENT_ID.POP) {
      depth -= 1
      const section = depth === 2 ? sectionOf(levels) : null
      const operators = countOperators(section, levels[2])
      if (operators > limits.operators * 2) {
        const message = `${operators} operators exceed the limit of ${limits.operators}; split the DAG`
        return {
          code: 'too_many_operators',
          message,
          path: ['dag', section ?? ''],
          offset: levels[2]?.at ?? 0,
        }
      }
      continue
    }
    const parent = depth > deepest ? undefined : levels[depth - 1]
    if (parent !== undefined) {
      if (parent.isMapping && parent.awaitsKey && depth < deepest)
        parent.key = event.type === EVENT_ID.SCALAR ? getScalarValue(source, event) : ''
      parent.awaitsKey = !parent.awaitsKey
      parent.items += 1
      if (depth === 4 && !parent.isMapping && sectionOf(levels) === 'operator_rels') edges += 1
      if (edges > limits.edges) {
        const path = ['dag', 'operator_rels', levels[2]?.key ?? '', parent.items - 1]
        return { code: 'too_many_edges', message: tooManyEdges(limits), path, offset: startOf(event) }
      }
    }
    if (event.type !== EVENT_ID.SEQUENCE && event.type !== EVENT_ID.MAPPING) continue
    if (depth < deepest)
      levels[depth] = {
        at: event.start,
        isMapping: event.type === EVENT_ID.MAPPING,
        awaitsKey: true,
        key: '',
        items: 0,
      }
    depth += 1
  }
  return null
}

function countOperators(section: string | null, level: Level | undefined): number {
  if (section === 'operator_list' && level?.isMapping === false) return level.items
  // The items of a mapping are its keys and its values.
  return section === 'operator_details' && level?.isMapping === true ? level.items / 2 : 0
}

export const tooManyEdges = (limits: DagLimits): string =>
  `there are more than ${limits.edges} edges; split the DAG`

const sectionOf = ([document, dag]: readonly Level[]): string | null =>
  document?.key === 'dag' && dag !== undefined ? dag.key : null

/** Where a node begins in the source; -1 for an empty one, and for what is no node. */
export function startOf(event: Event): number {
  if (event.type === EVENT_ID.SCALAR) return event.valueStart
  if (event.type === EVENT_ID.ALIAS) return event.anchorStart - 1
  return event.type === EVENT_ID.SEQUENCE || event.type === EVENT_ID.MAPPING ? event.start : -1
}
