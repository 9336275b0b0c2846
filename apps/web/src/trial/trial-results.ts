import type { DatasetView, OperatorTaskView, RunView } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'
import { hasSameDefaults } from '../document/commands/set-document.ts'
import type { DagDocument, Operator } from '../document/document.ts'
import { isEqual, objectIn, textIn } from '../document/json.ts'
import { readDatasetReference } from '../datasets/pick-dataset.ts'

/** A run, with the document that it ran. */
export interface Trial {
  readonly run: RunView
  readonly document: DagDocument
}

/** Why a result is out of date: the operator was edited, its data set was replaced, or either happened upstream. */
export type Change = 'own' | 'data' | 'upstream'

export interface TrialResult {
  readonly run: RunView
  readonly task: OperatorTaskView
  readonly change: Change | null
}

/** An operator's place and title have no effect on its result. */
export function definitionOf({ details }: Operator): JsonObject {
  const { coordinate: _place, cn_name: _title, ...rest } = details
  return rest
}

/** The names or ids of the data sets that an operator reads. A reference to a value of the run is left out. */
export function listDatasetIds({ algoName, params }: Operator, { manifests }: DagDocument): string[] {
  return Object.entries(manifests.get(algoName ?? '')?.params.properties ?? {})
    .filter(([, { format }]) => format === 'dataset-id')
    .flatMap(([name, spec]) =>
      readDatasetReference(params[name] ?? params[textIn(spec['x-plain-name']) ?? name]),
    )
}

/** The newest result of each operator. A partial trial leaves the results of the operators that it did not run. */
export function collectResults(
  trials: readonly Trial[],
  now: DagDocument,
  datasets: readonly Pick<DatasetView, 'id' | 'name' | 'created_at'>[] = [],
): ReadonlyMap<string, TrialResult> {
  const results = new Map<string, TrialResult>()
  for (const { run, document } of trials.toReversed()) {
    // A run pins its data sets when it is created, and replacing a data set renews its `created_at`.
    const replaced = datasets.filter(({ created_at: at }) => Date.parse(at) > Date.parse(run.created_at))
    const changes = findChanges(
      document,
      now,
      new Set(replaced.flatMap(({ id, name }) => [String(id), name])),
    )
    for (const task of run.operators) {
      const { id, reuse } = task
      if (!now.operators.has(id) || reuse?.kind === 'left_out') continue
      // The run that computed the outputs also knows how long that took.
      if (reuse?.kind === 'taken' && results.get(id)?.run.id === reuse.run) continue
      results.set(id, { run, task, change: changes.get(id) ?? null })
    }
  }
  return results
}

function findChanges(
  then: DagDocument,
  now: DagDocument,
  replaced: ReadonlySet<string>,
): ReadonlyMap<string, Change> {
  const [oldInputs, newInputs] = [inputsOf(then), inputsOf(now)]
  const hasOtherParameters = !isEqual(parametersOf(then), parametersOf(now))
  const changes = new Map<string, Change>()
  for (const [id, operator] of now.operators) {
    const old = then.operators.get(id)
    const isSame =
      old !== undefined &&
      hasSameDefaults(then, now) &&
      isEqual(definitionOf(old), definitionOf(operator)) &&
      isEqual(oldInputs.get(id)?.toSorted(), newInputs.get(id)?.toSorted()) &&
      !(hasOtherParameters && mayReadParameters(operator))
    if (!isSame) changes.set(id, 'own')
    else if (listDatasetIds(operator, now).some((dataset) => replaced.has(dataset))) changes.set(id, 'data')
  }
  const targets = new Map<string, string[]>()
  for (const { source, target } of now.edges) append(targets, source, target)
  // Iterating a Map also visits the entries that are added on the way.
  for (const id of changes.keys())
    for (const target of targets.get(id) ?? []) if (!changes.has(target)) changes.set(target, 'upstream')
  return changes
}

function inputsOf({ edges }: DagDocument): ReadonlyMap<string, readonly string[]> {
  const inputs = new Map<string, string[]>()
  for (const { source, sourcePort, target, targetPort } of edges)
    append(inputs, target, `${source} ${sourcePort} ${targetPort}`)
  return inputs
}

function append(lists: Map<string, string[]>, key: string, item: string): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

const parametersOf = ({ data }: DagDocument) => data['parameters'] ?? objectIn(data['dag'])['parameters']

const mayReadParameters = ({ details }: Operator): boolean =>
  details['when'] != null || /\bparameters[.[]/.test(JSON.stringify(details))

/** The newest of these runs that has an outcome for every direct source of the operator. */
export function findSourceRun(runs: readonly RunView[], now: DagDocument, id: string): RunView | undefined {
  const sources = now.edges.filter(({ target }) => target === id).map(({ source }) => source)
  const hasOutcome = ({ operators }: RunView, source: string): boolean => {
    const task = operators.find((each) => each.id === source)
    return (task?.state === 'succeeded' || task?.state === 'skipped') && task.reuse?.kind !== 'left_out'
  }
  return sources.length === 0 ? undefined : runs.find((run) => sources.every((each) => hasOutcome(run, each)))
}
