import { randomUUID } from 'node:crypto'
import { artifactLayout, openStore } from '@celeriac/artifacts'
import {
  messageOf,
  type Executor,
  type JsonObject,
  type OperatorAttempt,
  type TaskResult,
} from '@celeriac/core'
import { failed, passed, type Finding } from './check-probe.ts'

const ROWS = 40
const TRAINING_ROWS = 30
const CSV = `x,y\n${Array.from({ length: ROWS }, (_, x) => `${x},${Number(x % 4 === 0)}\n`).join('')}`

interface CheckedOperator {
  readonly name: string
  readonly algoName: string
  readonly params: JsonObject
  readonly metrics: Readonly<Record<string, number>>
}

/** Between them they read and write the store, send rows to Spark, and fit with spark.ml. Each feeds the next. */
const OPERATORS: readonly CheckedOperator[] = [
  { name: 'read_file', algoName: 'algo_dc_read_file', params: { data_id: 1 }, metrics: { rows: ROWS } },
  {
    name: 'split',
    algoName: 'algo_dc_split_data',
    params: { split_type: 1, ext1: TRAINING_ROWS / ROWS },
    metrics: { first_rows: TRAINING_ROWS },
  },
  {
    name: 'logistic_regression',
    algoName: 'algo_dc_model_2c_l',
    params: { x_cols: ['x'], y_col: 'y' },
    metrics: { converged: 1 },
  },
]

export interface OperatorCheck {
  /** The executor `dc` with the platform to check. It is started and stopped here. */
  readonly executor: Executor
  readonly artifactUrl: string
  /** For each operator. */
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** What to do if an operator fails, and if its files cannot be deleted. */
  readonly advice: { readonly operator: string; readonly store: string }
}

/** Runs a small pipeline as a worker does, in a folder of the artifact store that is deleted afterwards. */
export async function checkOperators(check: OperatorCheck): Promise<Finding> {
  const { executor, artifactUrl, advice } = check
  const runId = `check-${randomUUID()}`
  const store = openStore(artifactUrl)
  let finding: Finding
  try {
    await store.put(`${runId}/rows.csv`, CSV)
    await executor.start()
    await runPipeline(check, runId)
    finding = passed('operator', `${OPERATORS.map(({ name }) => `spark_${name}`).join(', ')} ran`)
  } catch (error) {
    finding = failed('operator', messageOf(error), advice.operator)
  }
  await executor.stop()
  try {
    await store.delete(runId)
  } catch (error) {
    if (finding.verdict === 'ok')
      return failed('operator', `Spark's files cannot be deleted: ${messageOf(error)}`, advice.store)
  }
  return finding
}

async function runPipeline(check: OperatorCheck, runId: string): Promise<void> {
  const artifactRoot = `${check.artifactUrl.replace(/\/+$/, '')}/${runId}`
  let inputs: OperatorAttempt['inputs'] = {}
  for (const [index, { name, algoName, params, metrics }] of OPERATORS.entries()) {
    const key = { runId, operatorId: name, attempt: 1 }
    const next = OPERATORS.slice(index + 1, index + 2).map((each) => each.name)
    const result = await runAttempt(check, {
      ...key,
      attemptId: randomUUID(),
      algoName,
      params,
      inputs,
      outputPrefix: artifactLayout(artifactRoot).attemptPrefix(key),
      artifactRoot,
      datasets: { 1: { uri: `${artifactRoot}/rows.csv`, format: 'csv' } },
      softTimeLimitS: null,
      timeLimitS: null,
      workKey: runId,
      stage: { id: 'read_file', next },
    })
    for (const [metric, value] of Object.entries(metrics))
      if (result.metrics[metric] !== value)
        throw new Error(`spark_${name}: ${metric} is ${result.metrics[metric]} instead of ${value}`)
    const output = result.outputs['0']
    inputs = output === undefined ? {} : { 0: [{ type: output.type, uri: output.uri }] }
  }
}

async function runAttempt(
  { executor, timeoutMs, signal }: OperatorCheck,
  attempt: OperatorAttempt,
): Promise<TaskResult> {
  signal.throwIfAborted()
  let lastNote = ''
  const { outcome } = executor.run(attempt, {
    onStarted: () => undefined,
    onProgress: () => undefined,
    onLog: (lines) => (lastNote = lines.findLast(({ stream }) => stream === 'system')?.text ?? lastNote),
  })
  const cancel = (): void =>
    executor.cancel(attempt.attemptId, `no result within ${timeoutMs / 1000} s (--timeout); ${lastNote}`)
  const timer = setTimeout(cancel, timeoutMs)
  signal.addEventListener('abort', cancel)
  const ended = await outcome
  clearTimeout(timer)
  signal.removeEventListener('abort', cancel)
  if (ended.status === 'succeeded') return ended.result
  const reason = ended.status === 'failed' ? ended.failure.message : ended.reason
  throw new Error(`spark_${attempt.operatorId}: ${reason}`)
}
