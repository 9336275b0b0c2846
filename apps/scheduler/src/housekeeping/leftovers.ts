/**
 * Finds what killed processes left in the artifact store: staging directories of attempts
 * (`runs/<run>/<operator>/<attempt>.staging-<random>`, made by the Python package) and of uploads
 * (`datasets/.incoming-<id>`). Directories are read entry by entry, one at a time: the store may be a slow one with
 * millions of them, and nobody waits for the result.
 */
import {
  type ArtifactLayout,
  type ArtifactStore,
  type AttemptKey,
  exportsFolder,
  incomingPrefix,
  openFolder,
  openStore,
  parseAttemptEntry,
  walk,
} from '@celeriac/artifacts'
import type { Instant } from '@celeriac/core'

export interface Leftover {
  readonly files: ArtifactStore
  readonly key: string
  /** Whose it was; null: an upload's or an export's. */
  readonly attempt: AttemptKey | null
  /** When something in it was last written. */
  readonly touchedAt: Instant
}

export async function* findLeftovers(
  artifacts: ArtifactLayout,
  signal: AbortSignal,
): AsyncGenerator<Leftover> {
  async function* foldersIn(
    files: ArtifactStore,
    folder: string,
  ): AsyncGenerator<{ key: string; name: string }> {
    for await (const entry of files.list(folder)) {
      signal.throwIfAborted()
      if (entry.isFolder) yield entry
    }
  }
  const [datasets, runs] = [openFolder(artifacts, 'datasets'), openFolder(artifacts, 'runs')]
  for await (const { key } of foldersIn(datasets, ''))
    if (key.startsWith(incomingPrefix))
      yield { files: datasets, key, attempt: null, touchedAt: await lastTouched(datasets, key, signal) }
  for await (const run of foldersIn(runs, ''))
    for await (const operator of foldersIn(runs, run.key))
      for await (const { key, name } of foldersIn(runs, operator.key)) {
        const entry = parseAttemptEntry(name)
        if (entry?.kind !== 'staging') continue
        const attempt = { runId: run.name, operatorId: operator.name, attempt: entry.attempt }
        yield { files: runs, key, attempt, touchedAt: await lastTouched(runs, key, signal) }
      }
}

/** The folders of exports, finished or not. */
export async function* findExports({ root }: ArtifactLayout, signal: AbortSignal): AsyncGenerator<Leftover> {
  const files = openStore(root)
  for await (const { key } of files.list(exportsFolder))
    yield { files, key, attempt: null, touchedAt: await lastTouched(files, key, signal) }
}

/** A directory's own time tells only when names were added; its files may have grown since. */
async function lastTouched(files: ArtifactStore, key: string, signal: AbortSignal): Promise<Instant> {
  let latest = 0
  for await (const { modifiedAt } of walk(files, key, signal)) latest = Math.max(latest, modifiedAt)
  return latest
}
