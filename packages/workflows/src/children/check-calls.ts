/** The checks of `run` operators that need the other DAGs. Children are checked again when they are created. */
import type { ProblemView } from '@celeriac/contracts'
import {
  listCalledDags,
  maxChildDepth,
  partOf,
  spellParameters,
  type DagPlan,
  type DagVersionRecord,
  type JsonObject,
  type PlanOperator,
  type Store,
} from '@celeriac/core'
import {
  bindParameters,
  defaultDagLimits,
  nearestName,
  ProblemList,
  readYaml,
  runTimes,
  type ProblemCode,
} from '@celeriac/dag'
import { findReadRefusal, type ReaderDeps } from '../teams/admit-reads.ts'

export interface CallingDocument {
  readonly name: string
  readonly plan: DagPlan
  readonly source: string
}

interface Fault {
  readonly code: ProblemCode
  /** Below the operator's `run`. */
  readonly path: readonly string[]
  readonly message: string
  readonly suggestion?: string | undefined
}

const maxProblems = 50

/** Reports unknown DAGs, parameters and outputs, cycles, and nesting that is too deep. */
export async function checkDagCalls(
  { name, plan, source }: CallingDocument,
  store: Pick<Store, 'findDagVersion'>,
  reader?: ReaderDeps,
): Promise<ProblemView[]> {
  const graph = new CallGraph(name, store)
  const found: { readonly operatorId: string; readonly fault: Fault }[] = []
  for (const operator of plan.operators) {
    if (operator.wait?.kind !== 'run' || found.length >= maxProblems) continue
    // The other checks quote the parameters and operators of the called DAG.
    const refusal = reader && (await findReadRefusal({ kind: 'dag', name: operator.wait.dag }, reader))
    const faults: Fault[] = refusal
      ? [{ code: 'unknown_dag', path: ['dag'], message: refusal.message }]
      : await checkCall(operator, operator.wait, graph)
    for (const fault of faults) found.push({ operatorId: operator.id, fault })
  }
  if (found.length === 0) return []
  // The text is read again only for a document that is refused.
  const places = new ProblemList(source, maxProblems)
  const root = readYaml(source, defaultDagLimits, places)
  if (root !== null) places.locateIn(root)
  return found.map(({ operatorId, fault: { code, path, message, suggestion = null } }) => {
    const {
      line,
      column,
      path: place,
    } = places.locate(['dag', 'operator_details', operatorId, 'run', ...path])
    return {
      code,
      severity: 'error',
      message,
      line,
      column,
      path: place,
      suggestion,
      operator_id: operatorId,
    }
  })
}

async function checkCall(
  operator: PlanOperator,
  { dag: name, output }: { readonly dag: string; readonly output?: string },
  graph: CallGraph,
): Promise<Fault[]> {
  const chain = await graph.longestChain(name)
  const shown = [graph.caller, ...chain].join(' → ')
  if (chain.at(-1) === graph.caller)
    return [
      { code: 'dag_cycle', path: ['dag'], message: `the DAGs would call each other for ever: ${shown}` },
    ]
  if (chain.length > maxChildDepth) {
    const message = `runs may be nested ${maxChildDepth} deep; remove a level from ${shown}`
    return [{ code: 'nesting_too_deep', path: ['dag'], message }]
  }
  const dag = await graph.find(name)
  if (dag === null)
    return [{ code: 'unknown_dag', path: ['dag'], message: `there is no DAG ${name}; register it first` }]
  if (dag.isArchived)
    return [
      {
        code: 'unknown_dag',
        path: ['dag'],
        message: `the DAG ${name} is archived; restore it, or remove the call`,
      },
    ]
  const faults = checkParameters(operator, dag)
  const ids = dag.plan.operators.map(({ id }) => id)
  if (output === undefined || ids.includes(output)) return faults
  const suggestion = nearestName(output, ids)
  const hint =
    suggestion === undefined ? `it has ${ids.slice(0, 20).join(', ')}` : `did you mean ${suggestion}?`
  const message = `the DAG ${name} has no operator ${output}; ${hint}`
  return [...faults, { code: 'unknown_operator', path: ['output'], message, suggestion }]
}

/** A value that holds a reference is known only when the child is created, so only its name is checked. */
function checkParameters({ params, form, templates = [] }: PlanOperator, dag: DagVersionRecord): Fault[] {
  const given = params['parameters'] ?? {}
  if (typeof given !== 'object' || Array.isArray(given)) return []
  const declared = dag.plan.parameters ?? []
  const spelled = spellParameters(given as JsonObject, partOf(form, 'params', 'parameters'))
  const referring = new Set(templates.map(({ path }) => path[2]))
  const times = runTimes(dag.createdAt)
  const names = new Set([...Object.keys(given), ...declared.map(({ name }) => name)])
  return [...names].flatMap((name): Fault[] => {
    const parameter = declared.find((each) => each.name === name)
    const path = ['parameters', name]
    if (parameter === undefined) {
      const known = declared.map((each) => each.name)
      const suggestion = nearestName(name, known)
      const hint =
        suggestion === undefined
          ? `it has ${known.slice(0, 20).join(', ') || 'none'}`
          : `did you mean ${suggestion}?`
      const message = `the DAG ${dag.name} has no parameter ${name}; ${hint}`
      return [{ code: 'unknown_parameter', path, message, suggestion }]
    }
    if (referring.has(name)) return []
    return bindParameters([parameter], pick(spelled, name), times).faults.map(({ code, message }) => ({
      code,
      path,
      message:
        code === 'missing_parameter'
          ? `the DAG ${dag.name} needs a value for ${name} (${parameter.type}); add it to parameters`
          : `for the DAG ${dag.name}, ${message}`,
    }))
  })
}

const pick = (values: JsonObject, name: string): JsonObject =>
  Object.fromEntries(Object.entries(values).filter(([key]) => key === name))

/** The calls between the newest versions of DAGs, as they would be once the caller is registered. */
class CallGraph {
  readonly caller: string
  readonly #store: Pick<Store, 'findDagVersion'>
  readonly #dags = new Map<string, DagVersionRecord | null>()
  readonly #chains = new Map<string, readonly string[]>()

  constructor(caller: string, store: Pick<Store, 'findDagVersion'>) {
    this.caller = caller
    this.#store = store
  }

  async find(name: string): Promise<DagVersionRecord | null> {
    if (!this.#dags.has(name)) this.#dags.set(name, await this.#store.findDagVersion({ idOrName: name }))
    return this.#dags.get(name) ?? null
  }

  /** The DAGs from this one back to the caller if there is such a way, and otherwise along its deepest calls. */
  async longestChain(name: string): Promise<readonly string[]> {
    const known = this.#chains.get(name)
    if (known !== undefined) return known
    const dag = await this.find(name)
    const ownName = dag?.name ?? name
    // This also ends the walk in a cycle of other DAGs, which two registrations at the same moment can make.
    this.#chains.set(name, [ownName])
    if (dag === null || ownName === this.caller) return [ownName]
    let below: readonly string[] = []
    for (const called of listCalledDags(dag.plan)) {
      const chain = await this.longestChain(called)
      if (chain.length > below.length || chain.at(-1) === this.caller) below = chain
      if (below.at(-1) === this.caller) break
    }
    this.#chains.set(name, [ownName, ...below])
    return [ownName, ...below]
  }
}
