/** Connects a new operator: first where it was asked for, then each input that has one obvious source. */
import type { PortType } from '@celeriac/dag'
import { connect, disconnect } from '../../document/commands/index.ts'
import { manifestOf, type DagDocument, type Edge, type Manifests } from '../../document/document.ts'
import { firstFit, fitsWith, reachedFrom } from '../../document/ports.ts'
import type { PortPlace } from '../../graph/port.tsx'
import {
  algorithmIn,
  appliesModel,
  findHeldOut,
  findSource,
  isTrainingPart,
  listOutputs,
  manifestIn,
  sharesRows,
  type Graph,
  type Output,
} from './add-sources.ts'
import type { Popup } from '../editor-state.ts'

export type Place = Omit<Extract<Popup, { readonly kind: 'add' }>, 'kind' | 'screen'>

interface Wiring {
  readonly id: string
  /** The selected operator, if there is exactly one. */
  readonly only: string | undefined
  readonly place: Place
}

export function wireAdded(
  document: DagDocument,
  manifests: Manifests,
  { id, only, place }: Wiring,
): DagDocument {
  const { from, after, into } = place
  if (into !== undefined) return between(document, manifests, { id, edge: into })
  if (after !== undefined)
    return connect(document, { edge: { source: after, sourcePort: null, target: id, targetPort: null } })
  if (from !== undefined)
    return fillInputs(
      { document: wiredTo(document, manifests, { id, from }), manifests },
      id,
      from.side === 'out' ? from.operator : undefined,
    )
  const anchor = place.at === null ? only : undefined
  const takesModel = manifestIn({ document, manifests }, id)?.inputs.some(({ type }) => type[0] === 'Model')
  if (anchor === undefined || takesModel === true) return fillInputs({ document, manifests }, id, anchor)
  return follow({ document, manifests }, id, anchor)
}

/** Feeds the operator from an output, and lets the edges that started there start at the operator. */
export function wireThrough(
  document: DagDocument,
  { id, from, edges }: { readonly id: string; readonly from: Output; readonly edges: readonly Edge[] },
): DagDocument {
  const feeding = { source: from.operator, sourcePort: from.index, target: id, targetPort: 0 }
  return [feeding, ...edges.map((edge) => ({ ...edge, source: id, sourcePort: 0 }))].reduce(
    // The old edges are gone, so any other edge at the same input must stay.
    (wired, edge) => connect(wired, { edge, isMultiple: true }),
    disconnect(document, edges),
  )
}

function follow(graph: Graph, id: string, anchor: string): DagDocument {
  const { document, manifests } = graph
  const pair = findPair(graph, id, anchor)
  if (pair !== undefined)
    return pair.reduce(
      (wired, { operator: source, index: sourcePort }, targetPort) =>
        connect(wired, { edge: { source, sourcePort, target: id, targetPort } }),
      document,
    )
  const fit = firstFit(document, manifests, { source: anchor, target: id })
  // An evaluation below a trainer is about the model's predictions, not about its training rows.
  if (fit?.isFittedTable === true && isEvaluation(graph, id)) {
    const predictors = [...reachedFrom(document, anchor, 'downstream')].filter((each) =>
      appliesModel(manifestIn(graph, each)),
    )
    return feed(graph, id, single(listOutputs(graph, predictors, 'Table'))).document
  }
  // An algorithm that reads nothing is not asked to wait for the one above it. Flow operators exist to be ordered.
  return fit === null || (fit.edge.sourcePort === null && !hasFlow(graph, anchor, id))
    ? document
    : connect(document, { edge: fit.edge, isMultiple: fit.isMultiple })
}

/** A join takes the only two unused tables. The older source goes left, because people read their main table first. */
function findPair(graph: Graph, id: string, anchor: string): readonly Output[] | undefined {
  if (algorithmIn(graph, id) !== 'join') return undefined
  const { document } = graph
  const ids = [...document.operators.keys()]
  const ends = ids.filter((each) => each !== id && !document.edges.some(({ source }) => source === each))
  const tables = listOutputs(graph, ends, 'Table')
  if (tables.length !== 2 || tables.filter(({ operator }) => operator === anchor).length !== 1)
    return undefined
  const findStart = ({ operator }: Output): number =>
    Math.min(...[operator, ...reachedFrom(document, operator, 'upstream')].map((each) => ids.indexOf(each)))
  return tables.toSorted((a, b) => findStart(a) - findStart(b))
}

const hasFlow = ({ document }: Graph, ...ids: string[]): boolean =>
  ids.some((id) => document.operators.get(id)?.flow != null)
const isEvaluation = (graph: Graph, id: string): boolean => algorithmIn(graph, id).endsWith('_eval')
const single = (outputs: readonly Output[] = []): Output | undefined =>
  outputs.length === 1 ? outputs[0] : undefined

const feed = (graph: Graph, id: string, output: Output | undefined): Graph =>
  output === undefined
    ? graph
    : {
        ...graph,
        document: wiredTo(graph.document, graph.manifests, { id, from: { ...output, side: 'out' } }),
      }

/** The model comes first, because it decides which rows and which report belong to it. */
function fillInputs(start: Graph, id: string, anchor: string | undefined): DagDocument {
  const inputs = manifestIn(start, id)?.inputs ?? []
  if (!inputs.some(({ type }) => type[0] === 'Model')) return start.document
  const lacks = (wanted: PortType): boolean =>
    inputs.some(({ type }) => type[0] === wanted) && findSource(start, id, wanted) === undefined
  let graph = lacks('Model') ? feed(start, id, chooseModel(start, id, anchor)) : start
  const trainer = findSource(graph, id, 'Model')?.operator
  if (lacks('Table')) graph = feed(graph, id, chooseRows(graph, id, { anchor, trainer }))
  if (lacks('Report') && trainer !== undefined) graph = feed(graph, id, chooseReport(graph, trainer, anchor))
  if (anchor === undefined || reachedFrom(graph.document, id, 'upstream').has(anchor)) return graph.document
  // An operator that is added below an approval or a check must wait for it.
  return manifestIn(graph, id)?.category === 'deploy' ||
    hasFlow(graph, anchor) ||
    !manifestIn(graph, anchor)?.outputs.length
    ? connect(graph.document, { edge: { source: anchor, sourcePort: null, target: id, targetPort: null } })
    : graph.document
}

/** Looks in ever wider circles around the anchor, and gives up at the first that has several models. */
function chooseModel(graph: Graph, id: string, anchor: string | undefined): Output | undefined {
  const { document } = graph
  const isRequired = manifestIn(graph, id)?.inputs.some(
    ({ type, required }) => required && type[0] === 'Model',
  )
  const circles = [
    ...(anchor === undefined ? [] : [[anchor], reachedFrom(document, anchor, 'upstream')]),
    isRequired === true ? [...document.operators.keys()].filter((each) => each !== id) : [],
  ]
  return single(circles.map((ids) => listOutputs(graph, ids, 'Model')).find((models) => models.length > 0))
}

function chooseRows(
  graph: Graph,
  id: string,
  { anchor, trainer }: Readonly<Record<'anchor' | 'trainer', string | undefined>>,
): Output | undefined {
  const tables = listOutputs(graph, anchor === undefined ? [] : [anchor], 'Table')
  if (!appliesModel(manifestIn(graph, id))) return single(tables)
  const unseen = tables.filter(
    (table) =>
      !appliesModel(manifestIn(graph, table.operator)) &&
      !isTrainingPart(graph, table) &&
      // Without a known model, the rows must be new to every trainer.
      listOutputs(graph, trainer === undefined ? graph.document.operators.keys() : [trainer], 'Model').every(
        ({ operator }) => !sharesRows(graph, table, operator),
      ),
  )
  return single(unseen) ?? (trainer === undefined ? undefined : findHeldOut(graph, trainer))
}

function chooseReport(graph: Graph, trainer: string, anchor: string | undefined): Output | undefined {
  const evaluations = [...reachedFrom(graph.document, trainer, 'downstream')].filter((id) => {
    const scorer = isEvaluation(graph, id) ? findSource(graph, id, 'Table')?.operator : undefined
    if (scorer === undefined) return false
    if (id === anchor || scorer === trainer) return true
    const rows = findSource(graph, scorer, 'Table')
    return (
      findSource(graph, scorer, 'Model')?.operator === trainer &&
      rows !== undefined &&
      !sharesRows(graph, rows, trainer)
    )
  })
  // A comparison has measured its winner on held-out folds, so it needs no evaluation.
  if (evaluations.length === 0 && algorithmIn(graph, trainer) === 'compare_models') evaluations.push(trainer)
  const reports = listOutputs(graph, evaluations, 'Report')
  return reports.find(({ operator }) => operator === anchor) ?? single(reports)
}

/** Through the first port of the new operator that takes, or gives, what the other has. */
function wiredTo(
  document: DagDocument,
  manifests: Manifests,
  { id, from }: { readonly id: string; readonly from: PortPlace },
): DagDocument {
  const manifest = manifestOf(manifests, document.operators.get(id))
  const isOut = from.side === 'out'
  const ports = (isOut ? manifest?.inputs : manifest?.outputs) ?? []
  const fitOf = fitsWith(document, manifests, {
    id: from.operator,
    side: isOut ? 'output' : 'input',
    port: from.index,
  })
  const fits = ports.flatMap(({ index }) => {
    const fit = fitOf({ id, side: isOut ? 'input' : 'output', port: index })
    return fit.fits ? [fit] : []
  })
  const best = fits.find(({ isFittedTable }) => !isFittedTable) ?? fits[0]
  return best === undefined ? document : connect(document, { edge: best.edge, isMultiple: best.isMultiple })
}

function between(
  document: DagDocument,
  manifests: Manifests,
  { id, edge }: { readonly id: string; readonly edge: Edge },
): DagDocument {
  const { source, sourcePort, target, targetPort } = edge
  if (sourcePort === null || targetPort === null) return document
  const first = wiredTo(document, manifests, {
    id,
    from: { operator: source, side: 'out', index: sourcePort },
  })
  const second = wiredTo(first, manifests, { id, from: { operator: target, side: 'in', index: targetPort } })
  return first === document ? document : disconnect(second, second === first ? [] : [edge])
}
