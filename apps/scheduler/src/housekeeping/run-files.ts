/**
 * Removes files of runs that the policy has given up, and measures them. What is removed is named by the database, never
 * found by looking: the artifact store may be shared with another installation.
 */
import {
  type ArtifactLayout,
  type ArtifactStore,
  hasFolder,
  openFolder,
  parseAttemptEntry,
  walk,
} from '@celeriac/artifacts'
import {
  isFinalRunState,
  type FileRemoval,
  type RetentionLimits,
  type RunRecord,
  type Store,
} from '@celeriac/core'

export interface RunFilesDeps {
  readonly store: Pick<Store, 'findRun' | 'findRunHead'>
  readonly artifacts: ArtifactLayout
  /** Replaces the store's `delete`. The key is relative to `runs`. */
  readonly remove?: (key: string) => Promise<void>
}

/**
 * Carries out one removal; resolves when nothing is left to do. Twice is no error.
 *
 * A run may be run again at any moment. Then its upstream artifacts are needed, so a run that is not old any more is left
 * alone; and should it happen while files go, which takes a while for a large run, nothing more goes than is going at that
 * moment, and only of attempts that were there before.
 */
export async function removeRunFiles(
  { runId, kind }: FileRemoval,
  limits: RetentionLimits,
  { store, artifacts, remove = (key) => openFolder(artifacts, 'runs').delete(key) }: RunFilesDeps,
): Promise<void> {
  if (kind === 'run') {
    if ((await store.findRunHead(runId)) !== null) return
    await remove(runId)
    return
  }
  const run = await store.findRun(runId)
  const limit = limits[kind]
  if (run === null || limit === null || !isOld(run, limit)) return
  for await (const key of filesOf(run, kind, openFolder(artifacts, 'runs'))) {
    if ((await store.findRunHead(runId))?.version !== run.version) return
    await remove(key)
  }
}

const isOld = ({ state, finishedAt }: RunRecord, limit: number): boolean =>
  isFinalRunState(state) && finishedAt !== null && finishedAt < limit

async function* filesOf(
  { id: runId, plan, tasks }: RunRecord,
  kind: 'logs' | 'artifacts',
  runs: ArtifactStore,
): AsyncGenerator<string> {
  for (const { ordinal, attempt } of tasks) {
    const operator = plan.operators[ordinal]
    if (operator === undefined || attempt === 0) continue
    const keys: string[] = []
    for await (const { key, name } of runs.list(`${runId}/${operator.id}`)) {
      // The file that was sent for this operator, such as a model to import, goes with the artifacts.
      if (name === 'upload' && kind === 'artifacts') keys.push(key)
      const entry = parseAttemptEntry(name)
      if (entry !== null && entry.attempt <= attempt && (entry.kind === 'log') === (kind === 'logs'))
        keys.push(key)
    }
    yield* keys.toSorted()
  }
}

/**
 * False where nothing was ever written, and on an empty mount point: to believe that one, that it has no files of any
 * run, would leave them behind for ever once the store is back. So would a link to a place that is not mounted.
 */
export const hasRunFiles = (artifacts: ArtifactLayout): Promise<boolean> => hasFolder(artifacts, 'runs')

/** Bytes of all files of a run that this kind of removal takes. What disappears meanwhile has none. */
export async function measureRunFiles(
  { runId, kind }: FileRemoval,
  { store, artifacts }: RunFilesDeps,
  signal: AbortSignal,
): Promise<number> {
  const runs = openFolder(artifacts, 'runs')
  const run = kind === 'run' ? null : await store.findRun(runId)
  const keys = kind === 'run' ? [runId] : run === null ? [] : filesOf(run, kind, runs)
  let bytes = 0
  for await (const key of keys) for await (const found of walk(runs, key, signal)) bytes += found.bytes
  return bytes
}
