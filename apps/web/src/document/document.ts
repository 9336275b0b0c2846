import type { JsonObject, JsonValue } from '@celeriac/core'
import {
  type AlgorithmCatalog,
  type AlgorithmManifest,
  createAlgorithmCatalog,
  dependencyKeys,
  isPythonStep,
  leadingId,
  manifestForOperator,
  shortEdgePorts,
} from '@celeriac/dag'
import { flowManifest, repeatedTaskManifest, withItemTable } from './flow-manifests.ts'
import { flowFieldsOf, type FlowKind, flowKindOf } from './flow-operators.ts'
import { isEqual, listIn, numberIn, objectIn, textIn } from './json.ts'
import { listReferences } from './references.ts'

export type Manifests = ReadonlyMap<string, AlgorithmManifest>

/** Iterates over full names. `get` takes any name that a document may use. */
export class ManifestIndex extends Map<string, AlgorithmManifest> {
  readonly #catalog: AlgorithmCatalog

  constructor(manifests: readonly AlgorithmManifest[]) {
    super(manifests.map((manifest) => [manifest.algo_name, manifest]))
    this.#catalog = createAlgorithmCatalog(manifests)
  }

  override get(name: string): AlgorithmManifest | undefined {
    return this.#catalog.get(name)
  }
}

export interface Point {
  readonly x: number
  readonly y: number
}

/** An operator as canvas, form and list see it. */
export interface Operator {
  readonly id: string
  /** As it is written, which may be a plain name. Null: a plain task, or nothing chosen yet. */
  readonly algoName: string | null
  /** The Celery task, in place of an algorithm. */
  readonly taskName: string | null
  /** A wait, a child run, a command or an HTTP call, in place of an algorithm. */
  readonly flow: FlowKind | null
  /** `cn_name`: what its author calls it. */
  readonly title: string | null
  /** Null: the document has no place for it. */
  readonly at: Point | null
  /** For a task these are its keyword arguments, and for a `flow` the fields of its form. */
  readonly params: JsonObject
  /** See `listReferences`. */
  readonly references: readonly string[]
  /** All of it, keys that nobody knows included. */
  readonly details: JsonObject
}

/** Ports are null where the edge only says what comes first. */
export interface Edge {
  readonly source: string
  readonly sourcePort: number | null
  readonly target: string
  readonly targetPort: number | null
  /** Present when only a reference to a value of the source orders the two. Such an edge cannot be cut. */
  readonly isImplied?: true
}

export interface DagDocument {
  readonly name: string | null
  /** In the order of `operator_list`, or else of `operator_details`. */
  readonly operators: ReadonlyMap<string, Operator>
  readonly edges: readonly Edge[]
  readonly data: JsonObject
  /** The ports of an edge that is written as an id alone follow from these. */
  readonly manifests: Manifests
}

const isRepeated = (operator: Operator | undefined): boolean => operator?.details['for_each'] != null

/** A plain task has no inputs, and an output only with `for_each`. Without both ports, an edge only sets the order. */
export function lacksTaskPort({ operators }: EdgeContext, source: string, target: string): boolean {
  const from = operators.get(source)
  return (from?.taskName != null && !isRepeated(from)) || operators.get(target)?.taskName != null
}

/** The manifest as it applies to this operator: a Python step declares its own ports, and `for_each` may add one. */
export function manifestOf(
  manifests: Manifests,
  operator: Operator | undefined,
): AlgorithmManifest | undefined {
  if (operator?.flow != null) {
    const once = flowManifest(manifests, operator.flow)
    return once && isRepeated(operator) ? withItemTable(once) : once
  }
  if (operator?.taskName != null && isRepeated(operator)) return repeatedTaskManifest(operator.taskName)
  const manifest = manifests.get(operator?.algoName ?? '')
  return operator && manifest && manifestForOperator(manifest, operator.params)
}

type EdgeContext = Pick<DagDocument, 'operators' | 'manifests'>

/**
 * What a canvas can show of a document, whatever else is wrong with it. Operators and edges that are as in `previous` are
 * the same objects, so that only what changed is drawn anew. The manifests are those of `previous`.
 */
export function readDocument(data: JsonObject, previous?: DagDocument): DagDocument {
  const dag = objectIn(data['dag'])
  const details = objectIn(dag['operator_details'])
  const relations = objectIn(dag['operator_rels'])
  const operators = new Map<string, Operator>()
  const manifests: Manifests = previous?.manifests ?? new Map()
  let isWiredAlike = objectIn(objectIn(previous?.data['dag'])['operator_rels']) === relations
  const take = (id: string): void => {
    if (operators.has(id)) return
    const own = objectIn(details[id])
    const known = previous?.operators.get(id)
    const operator = known?.details === own ? known : readOperator(id, own)
    isWiredAlike &&= known !== undefined && areWiredAlike(known, operator)
    operators.set(id, operator)
  }
  for (const id of listIn(dag['operator_list'])) if (typeof id === 'string') take(id)
  for (const id of Object.keys(details)) take(id)
  const name = textIn(data['name']) ?? textIn(dag['name'])
  if (previous !== undefined && isWiredAlike && operators.size === previous.operators.size)
    return { name, operators, edges: previous.edges, data, manifests }
  const edges = readEdges(relations, { operators, manifests })
  const isSame = previous !== undefined && areSameEdges(edges, previous.edges)
  return { name, operators, edges: isSame ? previous.edges : edges, data, manifests }
}

/** Nothing that edges are read from differs. */
const areWiredAlike = (a: Operator, b: Operator): boolean =>
  a === b ||
  (a.algoName === b.algoName &&
    a.taskName === b.taskName &&
    a.flow === b.flow &&
    isRepeated(a) === isRepeated(b) &&
    isEqual(a.references, b.references) &&
    dependencyKeys.every((key) => a.details[key] === b.details[key]) &&
    (!isPythonStep(a.algoName) || ['inputs', 'outputs'].every((side) => a.params[side] === b.params[side])))

export const emptyDocument: DagDocument = readDocument({
  dag: { operator_rels: {}, operator_details: {} },
})

/** What the first reading of a document starts from, so that its short edges find their ports. */
export const emptyDocumentWith = (manifests: Manifests): DagDocument => ({ ...emptyDocument, manifests })

/** Where the parameters of an operator are written. */
export const paramsKey = (details: JsonObject): 'params' | 'kwargs' =>
  textIn(details['task']) === null ? 'params' : 'kwargs'

function readOperator(id: string, details: JsonObject): Operator {
  const { x, y } = objectIn(details['coordinate'])
  const [left, top] = [numberIn(x), numberIn(y)]
  const flow = flowKindOf(details)
  return {
    id,
    algoName: textIn(details['algo_name']),
    taskName: textIn(details['task']),
    flow,
    title: textIn(details['cn_name']),
    at: left === null || top === null ? null : { x: left, y: top },
    params: flow === null ? objectIn(details[paramsKey(details)]) : flowFieldsOf(flow, details),
    references: listReferences(details),
    details,
  }
}

function readEdges(relations: JsonObject, context: EdgeContext): readonly Edge[] {
  const edges: Edge[] = []
  for (const [source, items] of Object.entries(relations)) {
    for (const item of listIn(items)) {
      const edge = readEdge(source, item, context)
      if (edge !== null) edges.push(edge)
    }
  }
  for (const { id, details } of context.operators.values()) {
    for (const source of dependenciesOf(details)) edges.push(orderEdge(source, id))
  }
  return edges.concat(impliedEdges(edges, context))
}

function impliedEdges(written: readonly Edge[], { operators }: EdgeContext): readonly Edge[] {
  const readers = [...operators.values()].filter(({ references }) => references.length > 0)
  if (readers.length === 0) return []
  const joined = new Set(written.map(({ source, target }) => `${source}\n${target}`))
  const edges: Edge[] = []
  for (const { id, references } of readers)
    for (const name of references) {
      const source = leadingId(name, operators)
      if (source === null || source === id || joined.has(`${source}\n${id}`)) continue
      joined.add(`${source}\n${id}`)
      edges.push({ ...orderEdge(source, id), isImplied: true })
    }
  return edges
}

export const orderEdge = (source: string, target: string): Edge => ({
  source,
  sourcePort: null,
  target,
  targetPort: null,
})

/** The operator that an item of `operator_rels` leads to. */
export const targetOf = (item: JsonValue): string | null => textIn(item) ?? textIn(objectIn(item)['target'])

/** The item with another target, in the form that it was written in. */
export const withTarget = (item: JsonValue, target: string): JsonValue =>
  typeof item === 'string' ? target : { ...objectIn(item), target }

/** A short edge whose ports are not clear is shown without any. */
function shortEdge(source: string, target: string, { operators, manifests }: EdgeContext): Edge {
  const [from, to] = [source, target].map((id) => manifestOf(manifests, operators.get(id)))
  const [pair, another] = from === undefined || to === undefined ? [] : shortEdgePorts(from, to)
  if (pair === undefined || another !== undefined) return orderEdge(source, target)
  return { source, sourcePort: pair.output.index, target, targetPort: pair.input.index }
}

/** One item of `operator_rels`. If an end cannot have a port, the edge carries nothing, whatever ports it names. */
export function readEdge(source: string, item: JsonValue, context: EdgeContext): Edge | null {
  const edge = objectIn(item)
  const target = targetOf(item)
  if (target === null) return null
  if (edge['order'] === true || lacksTaskPort(context, source, target)) return orderEdge(source, target)
  if (typeof item === 'string') return shortEdge(source, target, context)
  const [from, to] = [source, target].map((id) => context.operators.get(id))
  // No flow operator has an input, and without `for_each` only `run` has an output.
  const lacksOutput = from?.flow != null && from.flow !== 'run' && !isRepeated(from)
  if (to?.flow != null || lacksOutput) return orderEdge(source, target)
  const isBare = edge['source_index'] == null && edge['target_index'] == null
  if (isBare && manifestOf(context.manifests, to)?.inputs.length === 0) return orderEdge(source, target)
  return {
    source,
    sourcePort: numberIn(edge['source_index']) ?? 0,
    target,
    targetPort: numberIn(edge['target_index']) ?? 0,
  }
}

/** Operators that this one names as those that it runs after, under any of the known keys. */
function dependenciesOf(details: JsonObject): readonly string[] {
  const named: string[] = []
  for (const key of dependencyKeys) {
    const value = details[key]
    if (value === undefined) continue
    for (const id of typeof value === 'string' ? [value] : listIn(value))
      if (typeof id === 'string') named.push(id)
  }
  return named
}

export const isSameEdge = (a: Edge, b: Edge): boolean =>
  a.source === b.source &&
  a.target === b.target &&
  a.sourcePort === b.sourcePort &&
  a.targetPort === b.targetPort

const areSameEdges = (a: readonly Edge[], b: readonly Edge[]): boolean =>
  a.length === b.length &&
  a.every((edge, at) => {
    const other = b[at]
    return other !== undefined && isSameEdge(edge, other) && edge.isImplied === other.isImplied
  })
