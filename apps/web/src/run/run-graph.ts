import type { DagView, RunView } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { fitLayout, needsLayout, placeMissing } from '../canvas/layout/missing-places.ts'
import {
  manifestOf,
  emptyDocumentWith,
  orderEdge,
  readDocument,
  type DagDocument,
  type Operator,
} from '../document/document.ts'
import { readNotes, type CanvasNote } from '../document/notes.ts'
import { graphOperator, operatorSize, type GraphData, type GraphOperator } from '../graph/graph-data.ts'
import { LayoutClient, type Places } from '../workers/layout-client.ts'

/** What a run is a run of: the same graph that the editor shows, of the version that ran. */
export interface RunGraph extends GraphData {
  /** Documents without coordinates are laid out first. */
  readonly isPlaced: boolean
  readonly notes: readonly CanvasNote[]
  readonly byId: ReadonlyMap<string, GraphOperator>
  readonly documentOf: (id: string) => Operator | undefined
  readonly manifestOf: (id: string) => AlgorithmManifest | undefined
  /** What people call it. */
  readonly titleOf: (id: string) => string
}

export function useRunGraph({ dag_id: dag, dag_version: version }: Pick<RunView, 'dag_id' | 'dag_version'>) {
  const read = useRead(requests.getDagVersion(dag, version))
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const isChinese = useTranslation().i18n.language === 'zh'
  const view = read.data
  const written = useMemo(
    () => view && readDocument(view.document as JsonObject, emptyDocumentWith(algorithms)),
    [view, algorithms],
  )
  const content = useMemo(() => view && written && withConditionEdges(written, view), [view, written])
  const laid = useLayout(`${dag} ${version}`, content)
  const places = useMemo(
    () => written && laid && placeMissing(written, fitLayout(written, laid)),
    [written, laid],
  )
  const graph = useMemo((): RunGraph | undefined => {
    // Edges end at ports, and these come with the algorithms.
    if (content === undefined || algorithms.size === 0) return undefined
    const { operators, edges } = content
    const drawn = [...operators.values()].map((operator) =>
      graphOperator(operator, manifestOf(algorithms, operator), {
        at: places?.get(operator.id) ?? { x: 0, y: 0 },
        nameOf,
        isChinese,
      }),
    )
    const named = tellApart(drawn)
    const byId = new Map(named.map((operator) => [operator.id, operator]))
    return {
      operators: named,
      edges,
      notes: readNotes(content),
      isPlaced: places !== undefined,
      byId,
      documentOf: (id) => operators.get(id),
      manifestOf: (id) => manifestOf(algorithms, operators.get(id)),
      titleOf: (id) => byId.get(id)?.title ?? id,
    }
  }, [content, places, algorithms, nameOf, isChinese])
  return { data: graph, error: read.error, refetch: read.refetch }
}

/** An operator also waits for those that its `when` names. The plan has them upstream of the operator `ID.when`. */
function withConditionEdges(content: DagDocument, { operators }: DagView): DagDocument {
  const guards = operators.filter(({ id }) => !content.operators.has(id))
  if (guards.length === 0) return content
  const drawn = new Set(content.edges.map(({ source, target }) => `${source}\n${target}`))
  const added = guards.flatMap(({ id, upstream }) => {
    const target = id.slice(0, -'.when'.length)
    return upstream
      .filter((source) => !drawn.has(`${source}\n${target}`))
      .map((source) => orderEdge(source, target))
  })
  return { ...content, edges: [...content.edges, ...added] }
}

const noPlaces: Places = new Map()

/** The layout of the whole graph, if it needs one. Undefined while that is under way. */
function useLayout(version: string, content: DagDocument | undefined): Places | undefined {
  const operators = [...(content?.operators.values() ?? [])]
  const isNeeded = content !== undefined && needsLayout(content)
  const { data, error } = useQuery({
    queryKey: ['places', version],
    queryFn: () =>
      new LayoutClient().layout({
        operators: operators.map(({ id }) => ({ id, at: null })),
        edges: content?.edges ?? [],
        size: operatorSize,
      }),
    enabled: isNeeded,
    // Versions do not change.
    staleTime: Infinity,
  })
  return !isNeeded || error !== null ? noPlaces : (data ?? undefined)
}

const longestReadableId = 24

/** Several operators of one algorithm have one name: those get their id before it, or a number where the id is a long one. */
function tellApart(operators: readonly GraphOperator[]): readonly GraphOperator[] {
  const counts = new Map<string, number>()
  const numbers = operators.map(({ title }) => counts.set(title, (counts.get(title) ?? 0) + 1).get(title))
  return operators.map((operator, index) => {
    const { id, title } = operator
    if (counts.get(title) === 1 || title === id) return operator
    const isReadable = id.length <= longestReadableId
    return { ...operator, title: isReadable ? `${id} · ${title}` : `${title} ${numbers[index]}` }
  })
}
