import type { JsonObject } from '@celeriac/core'
import { paramsValidatorOf } from '../../manifest/params-validator.ts'
import { readDagParts } from '../check-dag-document.ts'
import type { ParseDagOptions } from '../parse-dag-document.ts'
import type { Problem } from '../problems/problem.ts'
import { trailTo, type ColumnGraph, type Trail } from './column-trail.ts'

type Trails = readonly { readonly port: number; readonly trail: Trail | null }[]

/** Where the tables at the ports of an operator come from. */
export interface OperatorTrails {
  readonly inputs: Trails
  readonly outputs: Trails
}

/**
 * Columns are wanted while a document is being written, so its problems count only when they leave no operators to be
 * read. Null: it has no such operator.
 */
export function readTrails(
  source: string,
  operator: string,
  options: ParseDagOptions,
): OperatorTrails | { readonly problems: readonly Problem[] } | null {
  const { parts, problems } = readDagParts(source, { ...options, validatorOf: paramsValidatorOf })
  if (parts === null) return { problems: problems.toProblems() }
  const { shape, operators, edges } = parts
  if (!operators.has(operator)) return null
  const sources = new Map(
    edges.edges
      .filter(({ isOrder }) => !isOrder)
      .map(({ from, fromPort, to, toPort }) => [`${toPort} ${to.id}`, { operator: from.id, port: fromPort }]),
  )
  const graph: ColumnGraph = {
    manifestOf: (id) => operators.get(id)?.manifest ?? undefined,
    // They are taken as written: the check drops all parameters of an operator when one is wrong.
    paramsOf(id) {
      const details = shape.details.get(id)?.node
      const params = details?.kind === 'mapping' ? details.entries.get('params')?.node : undefined
      return params?.kind === 'mapping' ? (params.value as JsonObject) : {}
    },
    sourceOf: (input) => sources.get(`${input.port} ${input.operator}`),
  }
  const { inputs = [], outputs = [] } = graph.manifestOf(operator) ?? {}
  return {
    inputs: inputs
      .filter(({ type }) => type.includes('Table'))
      .map(({ index: port }) => ({ port, trail: trailTo(graph, graph.sourceOf({ operator, port })) })),
    outputs: outputs
      .filter(({ type }) => type === 'Table')
      .map(({ index: port }) => ({ port, trail: trailTo(graph, { operator, port }) })),
  }
}
