import { jsonObject, previewedOperatorSchema, type PreviewRequest } from '@celeriac/contracts/messages'
import {
  connectionsOf,
  maskJson,
  type JsonValue,
  partOf,
  type Executor,
  type JsonObject,
  type PlanOperator,
  type TaskResult,
  withPinnedDefaults,
} from '@celeriac/core'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { z } from 'zod'
import type { Connections } from '../connections/connections-setting.ts'
import { createWorkerMasker, includeConnections } from '../connections/redaction.ts'
import { feedsLookup } from './lookups.ts'

/** `celeriac/preview/step.py` writes it. */
const reportSchema = previewedOperatorSchema.omit({ id: true }).extend({
  certainty: jsonObject,
  is_sample: z.boolean(),
})
export type StepReport = z.output<typeof reportSchema> & { readonly result: TaskResult | null }

export interface Step {
  /** With its references filled in. */
  readonly operator: PlanOperator
  readonly inputs: Readonly<Record<string, readonly JsonObject[]>>
  /** The `certainty` of each input, in the order of the ports. */
  readonly certainties: readonly JsonObject[]
  /** Its parameters or inputs were chosen by values that a run may not have. */
  readonly isGuessed: boolean
  /** It cannot run, so only its SQL is checked. */
  readonly isCheck: boolean
}

interface StepDeps {
  readonly request: PreviewRequest
  /** Takes all outputs, and is deleted with the preview. */
  readonly folder: string
  readonly executor: Executor
  readonly connections: Connections
  readonly secondsLeft: () => number
}

const longestStepS = 15
/** `celeriac/preview/sample.py` reads no more rows of a source than this. */
const scannedRows = 50_000
const killGraceS = 1
const ignore = (): void => undefined

export const skippedReport = (skipped: StepReport['skipped']): StepReport => ({
  skipped,
  failure: null,
  outputs: [],
  certainty: {},
  is_sample: false,
  result: null,
})

/** Runs one operator in the worker's Python pool, with the limits and connections of a real attempt. */
export async function runPreviewStep(step: Step, deps: StepDeps): Promise<StepReport> {
  const { request, folder, executor, connections } = deps
  const { id, context, runs_code: runsCode } = request
  const { operator } = step
  const limitS = Math.min(longestStepS, deps.secondsLeft() - killGraceS)
  if (limitS <= 0) return skippedReport('limit')
  const reportFile = join(folder, `${operator.ordinal}.json`)
  const head = { id, ...(context && { context }) }
  const connectionNames = runsCode ? connectionsOf(operator, head) : []
  const outcome = await executor.run(
    {
      attemptId: `preview-${id}-${operator.ordinal}`,
      runId: id,
      operatorId: operator.id,
      attempt: 1,
      algoName: operator.algoName,
      params: operator.params,
      paramsForm: partOf(operator.form, 'params'),
      inputs: step.inputs,
      outputPrefix: pathToFileURL(join(folder, String(operator.ordinal))).href,
      artifactRoot: request.artifact_root,
      datasets: withPinnedDefaults(request.datasets, operator, { plan: request.plan, head }),
      context,
      connectionNames,
      ...(request.team !== undefined && {
        owner: { team: request.team, ...(request.isolated && { isolated: true }) },
      }),
      softTimeLimitS: limitS,
      timeLimitS: limitS + killGraceS,
      preview: {
        report: reportFile,
        rows: feedsLookup(request.plan, operator) ? scannedRows : request.rows,
        runs_code: runsCode,
        is_check: step.isCheck,
        is_guessed: step.isGuessed,
        inputs: step.certainties,
      },
    },
    { onStarted: ignore, onProgress: ignore, onLog: ignore },
  ).outcome
  if (outcome.status === 'revoked') return skippedReport('limit')
  if (outcome.status === 'failed') {
    const { code, message } = outcome.failure
    if (code === 'TASK_TIMED_OUT' || code === 'TASK_OUT_OF_MEMORY') return skippedReport('limit')
    return { ...skippedReport('doubtful'), failure: { message, is_real: false, places: [] } }
  }
  const { failure, ...report } = reportSchema.parse(JSON.parse(await readFile(reportFile, 'utf8')))
  const { maskText, maskData } = includeConnections(
    createWorkerMasker(connections),
    connections,
    connectionNames,
  )
  const places = failure?.places.map(({ message, ...place }) => ({
    ...place,
    ...(message !== undefined && { message: maskText(message) }),
  }))
  return {
    ...report,
    outputs: maskJson(report.outputs as JsonValue, maskData) as StepReport['outputs'],
    failure: failure && { ...failure, message: maskText(failure.message), places: places ?? [] },
    result: failure === null ? outcome.result : null,
  }
}
