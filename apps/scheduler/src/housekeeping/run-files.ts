/**
 * Removes files of runs that the policy has given up, and measures them. What is removed is named by the database, never
 * found by looking: the artifact store may be shared with another installation.
 */
import {
  type ArtifactLayout,
  type ArtifactStore,
  isObjectStore,
  openFolder,
  openStore,
  readStoreId,
  walk,
} from '@celeriac/artifacts'
import {
  isFinalRunState,
  type FileRemoval,
  type RetentionLimits,
  type RunHead,
  type RunRecord,
  type Store,
} from '@celeriac/core'
import { classifyEntry, findRunObjects } from './run-objects.ts'

/** As many as one request to an object store deletes. */
const objectsAtOnce = 1_000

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
  const limit = kind === 'leftovers' ? Number.POSITIVE_INFINITY : limits[kind]
  if (run === null || limit === null || !isOld(run, limit)) return
  const runs = openFolder(artifacts, 'runs')
  const isUnchanged = async (): Promise<boolean> =>
    (await store.findRunHead(runId))?.version === run.version &&
    (kind === 'leftovers' || (await hasOnlyOldAncestors(run.head, limit, store)))
  if (isObjectStore(artifacts.root)) {
    const keys = (await findRunObjects(run, kind, runs)).map(({ key }) => key)
    while (keys.length > 0 && (await isUnchanged())) await runs.deleteObjects(keys.splice(0, objectsAtOnce))
    return
  }
  for await (const key of filesOf(run, kind, runs)) {
    if (!(await isUnchanged())) return
    await remove(key)
  }
}

/** A parent that is run again reads the outputs of its children. It brings them up again when it is old itself. */
async function hasOnlyOldAncestors(
  { parent }: RunHead,
  limit: number,
  store: RunFilesDeps['store'],
): Promise<boolean> {
  const head = parent && (await store.findRunHead(parent.runId))
  return !head || (isOld(head, limit) && (await hasOnlyOldAncestors(head, limit, store)))
}

const isOld = ({ state, finishedAt }: Pick<RunHead, 'state' | 'finishedAt'>, limit: number): boolean =>
  isFinalRunState(state) && finishedAt !== null && finishedAt < limit

async function* filesOf(
  { id: runId, plan, tasks }: RunRecord,
  kind: FileRemoval['kind'],
  runs: ArtifactStore,
): AsyncGenerator<string> {
  for (const { ordinal, attempt } of tasks) {
    const operator = plan.operators[ordinal]
    if (operator === undefined || attempt === 0) continue
    const keys: string[] = []
    for await (const { key, name } of runs.list(`${runId}/${operator.id}`))
      if (classifyEntry(name, attempt) === kind) keys.push(key)
    yield* keys.toSorted()
  }
}

/**
 * False on an empty mount point, or behind a link to a disk that is not mounted. Believing that it has no files would
 * leave them behind for ever once it is back. In an object store a folder ends with its last object, so the id decides.
 */
export const isMounted = async (
  artifacts: ArtifactLayout,
  folder: 'runs' | 'datasets' | 'bundles',
): Promise<boolean> =>
  (await (isObjectStore(artifacts.root)
    ? readStoreId(artifacts.root)
    : openStore(`${artifacts.root}/${folder}`).head(''))) !== null

/**
 * The bytes that this kind of removal frees of a run. What disappears meanwhile has none. A file with hard links, such as
 * the base of a view, counts with its last name; `seenLinks` has the names that were measured before, by file.
 */
export async function measureRunFiles(
  { runId, kind }: FileRemoval,
  { store, artifacts }: RunFilesDeps,
  signal: AbortSignal,
  seenLinks = new Map<string, Set<string>>(),
): Promise<number> {
  const runs = openFolder(artifacts, 'runs')
  const run = kind === 'run' ? null : await store.findRun(runId)
  let bytes = 0
  if (isObjectStore(artifacts.root)) {
    signal.throwIfAborted()
    const objects =
      kind === 'run' ? runs.listObjects(runId) : run === null ? [] : await findRunObjects(run, kind, runs)
    for await (const found of objects) bytes += found.bytes
    return bytes
  }
  const keys = kind === 'run' ? [runId] : run === null ? [] : filesOf(run, kind, runs)
  for await (const key of keys)
    for await (const { links, ...found } of walk(runs, key, signal)) {
      const names = links && (seenLinks.get(links.file) ?? new Set<string>()).add(found.key)
      if (links && names) seenLinks.set(links.file, names)
      if (names?.size === links?.count) bytes += found.bytes
    }
  return bytes
}
