/** The table of experiments: runs with a column for each metric, and for each parameter that tells them apart. */
import type { ExperimentPageView, ExperimentsQuery, ExperimentView } from '@celeriac/contracts'
import { isModelDoubt, shownContext, type RunOutcome, type Store } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { collectMetrics, collectParameters } from './experiment-columns.ts'
import { findRuns, listedRunView } from './list-runs.ts'

const maxOperatorsPerRun = 200
const maxOperatorsPerPage = 20_000
/** Small batches keep each statement short. The embedded database runs on the scheduler's event loop. */
const batchSize = 100

interface ExperimentDeps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
}

interface Experiment {
  readonly view: Omit<ExperimentView, 'metrics' | 'parameters'>
  readonly outcome: RunOutcome
}

export async function listExperiments(
  { mergeable, ...query }: ExperimentsQuery,
  { store, algorithms }: ExperimentDeps,
): Promise<ExperimentPageView> {
  const experiments: Experiment[] = []
  let cursor = query.cursor
  let operators = 0
  do {
    const limit = Math.min(batchSize, query.limit - experiments.length)
    const batch = await readBatch({ ...query, cursor, limit }, store)
    experiments.push(...batch.items)
    operators += batch.items.reduce((sum, { outcome }) => sum + outcome.operators.length, 0)
    cursor = batch.cursor ?? undefined
  } while (cursor !== undefined && experiments.length < query.limit && operators < maxOperatorsPerPage)
  const outcomes = experiments.map(({ outcome }) => {
    const context = shownContext(outcome.head)
    return context === undefined ? outcome : { ...outcome, head: { ...outcome.head, context } }
  })
  const isPart = mergeable === true && (query.cursor ?? cursor) !== undefined
  const metrics = collectMetrics(outcomes, algorithms, isPart)
  const parameters = collectParameters(outcomes, algorithms, isPart)
  return {
    metrics: metrics.columns,
    parameters: parameters.columns,
    items: experiments.map(({ view }, index) => ({
      ...view,
      ...(metrics.rows[index] ?? { metrics: {} }),
      parameters: parameters.rows[index] ?? {},
    })),
    next_cursor: cursor ?? null,
  }
}

async function readBatch(query: ExperimentsQuery, store: Store) {
  const { items, cursor } = await findRuns(query, { store })
  const runIds = items.map(({ id }) => id)
  const [annotations, outcomes] = await Promise.all([
    store.findRunAnnotations(runIds),
    store.findRunOutcomes({ runIds, maxOperators: maxOperatorsPerRun }),
  ])
  const experiments = items.flatMap((run): Experiment[] => {
    const outcome = outcomes.get(run.id)
    // Retention may have deleted the run since it was listed.
    if (outcome === undefined) return []
    const leftOut = outcome.operatorCount - outcome.operators.length
    const doubts = new Set(
      outcome.operators.flatMap(({ warningCodes = [] }) => warningCodes.filter(isModelDoubt)),
    )
    const view = {
      ...listedRunView(run, annotations.get(run.id)),
      ...(isTraining(run.dagName, outcome) && { is_training: true as const }),
      note: annotations.get(run.id)?.note?.text ?? null,
      models: outcome.models,
      ...(doubts.size > 0 && { doubts: [...doubts] }),
      ...(outcome.commit !== undefined && { commit: outcome.commit }),
      ...(leftOut > 0 && { operators_left_out: leftOut }),
    }
    return [{ view, outcome }]
  })
  return { items: experiments, cursor }
}

/** A training is an ordinary run, so it is recognized by the names that `trainDocument` gives. */
const isTraining = (dagName: string, { operators }: RunOutcome): boolean =>
  dagName.startsWith('train-') && operators.some(({ operator }) => operator.id === 'train')
