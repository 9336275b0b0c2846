import { isStoreFailure } from '@celeriac/artifacts'
import {
  type AttemptHandle,
  type AttemptListener,
  type AttemptOutcome,
  type Clock,
  type Executor,
  type JsonObject,
  type TaskResult,
} from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { loadDeployment, reasonOf } from './load-deployment.ts'
import type { LoadedDeployment, ServingReport } from './scorer.ts'

/** Has the predict workers load a version. Resolves with a problem, or with null. */
type Warm = (
  uri: string,
  options: {
    readonly ifServing: string
    readonly signal: AbortSignal
    readonly onProgress: (progress: { readonly loaded: number; readonly workers: number }) => void
  },
) => Promise<{ readonly kind: 'failed' | 'late' | 'unknown'; readonly text: string } | null>

/** The report as a model version records it. */
export const servingJson = ({
  runtime,
  reason,
  maxDifference,
  tolerance,
  rows,
}: ServingReport): JsonObject => ({
  runtime,
  reason,
  max_difference: maxDifference,
  tolerance,
  rows,
})

/**
 * An executor whose deploying attempts tell how their model will be served: each deployment in a result is loaded and
 * compared with Python's answers, and gets `serving: {runtime, reason, max_difference, tolerance, rows}`. A deployment
 * that cannot be loaded here is served by Python; the attempt does not fail for it. While the store is unreachable there
 * is no report, because the version would keep a wrong one. With `warm`, predict workers load a version that Python
 * serves before the result is reported, because registering it may send traffic to it.
 */
export function reportServing(
  executor: Executor,
  {
    clock = systemClock,
    load = loadDeployment,
    warm,
  }: {
    readonly clock?: Clock
    readonly load?: (uri: string) => Promise<LoadedDeployment>
    readonly warm?: Warm | undefined
  } = {},
): Executor {
  const waits = new Map<string, AbortController>()
  const loadFirst = async (
    attemptId: string,
    result: TaskResult,
    say: (text: string) => void,
  ): Promise<TaskResult> => {
    const { name, model_uri: uri, held } = result.deployment ?? {}
    if (warm === undefined || typeof name !== 'string' || typeof uri !== 'string' || held) return result
    const wait = new AbortController()
    waits.set(attemptId, wait)
    let shown = -1
    const problem = await warm(uri, {
      ifServing: name,
      signal: wait.signal,
      onProgress({ loaded, workers }) {
        if (loaded !== shown) say(`loading the version: ${loaded} of ${workers} predict workers are ready`)
        shown = loaded
      },
    })
    waits.delete(attemptId)
    if (problem === null) return result
    const message = `the version ${problem.text}`
    say(message)
    // During a rolling upgrade, every deployment would warn of the older workers.
    if (problem.kind === 'unknown') return result
    // The registry holds such a version, and warns of it.
    if (problem.kind === 'failed')
      return { ...result, deployment: { ...result.deployment, load_error: problem.text } }
    return { ...result, warnings: [...(result.warnings ?? []), { code: 'version_not_loaded', message }] }
  }
  const withReport = (
    { attemptId, outcome: ended }: AttemptHandle,
    listener: AttemptListener,
  ): AttemptHandle => ({
    attemptId,
    outcome: ended.then(async (outcome): Promise<AttemptOutcome> => {
      if (outcome.status !== 'succeeded' || outcome.result.deployment === undefined) return outcome
      const { deployment } = outcome.result
      const report = await reportOf(deployment, load)
      if (report === null) return outcome
      const say = (text: string): void => listener.onLog([{ at: clock.now(), stream: 'system', text }])
      say(sentence(report))
      const result = { ...outcome.result, deployment: { ...deployment, serving: servingJson(report) } }
      return {
        ...outcome,
        result: report.runtime === 'python' ? await loadFirst(attemptId, result, say) : result,
      }
    }),
  })
  return {
    name: executor.name,
    start: () => executor.start(),
    stop() {
      for (const wait of waits.values()) wait.abort()
      return executor.stop()
    },
    run: (attempt, listener) => withReport(executor.run(attempt, listener), listener),
    status: (attemptId) => executor.status(attemptId),
    cancel(attemptId, reason) {
      waits.get(attemptId)?.abort()
      return executor.cancel(attemptId, reason)
    },
    ...(executor.handBack === undefined ? {} : { handBack: executor.handBack.bind(executor) }),
    adopt: async (attempt, listener) => {
      const adopted = await executor.adopt(attempt, listener)
      return adopted === null ? null : withReport(adopted, listener)
    },
  }
}

async function reportOf(
  deployment: JsonObject,
  load: (uri: string) => Promise<LoadedDeployment>,
): Promise<ServingReport | null> {
  const uri = deployment['model_uri']
  try {
    if (typeof uri !== 'string') throw new Error('the deployment names no model_uri')
    return (await load(uri)).report
  } catch (error) {
    if (isStoreFailure(error)) return null
    const tolerance = typeof deployment['tolerance'] === 'number' ? deployment['tolerance'] : 1e-6
    return { runtime: 'python', reason: reasonOf(error), maxDifference: null, tolerance, rows: 0 }
  }
}

function sentence({ runtime, reason, maxDifference, rows }: ServingReport): string {
  if (runtime === 'python') return `served by Python: ${reason}`
  if (rows === 0) return 'served natively; there was no sample to compare with Python'
  return `served natively; over ${rows} rows it differs from Python by at most ${maxDifference}`
}
