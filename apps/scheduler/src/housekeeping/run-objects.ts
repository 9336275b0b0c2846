/** Chooses among the objects of a run in an object store. One listing covers 1,000 of them, whatever folders they are in. */
import { type ArtifactStore, commitMarker, parseAttemptEntry } from '@celeriac/artifacts'
import type { FileRemovalKind, RunRecord } from '@celeriac/core'

export interface RunObject {
  readonly key: string
  readonly bytes: number
}

/** Each execution of an attempt writes into `<attempt>/<token>`; see `celeriac/storage/commit.py`. */
const token = /^[0-9a-f]{16}$/

/** Whether an entry in the folder of an operator, whose last attempt was `lastAttempt`, is a log or an artifact. */
export function classifyEntry(name: string, lastAttempt: number): 'logs' | 'artifacts' | null {
  // Checkpoints and the file that was sent for this operator, such as a model to import, are deleted with the artifacts.
  if (name === 'upload' || name === 'checkpoints') return lastAttempt > 0 ? 'artifacts' : null
  const entry = parseAttemptEntry(name)
  if (entry === null || entry.attempt > lastAttempt) return null
  return entry.kind === 'log' ? 'logs' : 'artifacts'
}

/** `runs` is the folder of all runs. Attempts that the record does not know yet are left out. */
export async function findRunObjects(
  run: RunRecord,
  kind: Exclude<FileRemovalKind, 'run'>,
  runs: ArtifactStore,
): Promise<RunObject[]> {
  const attempts = new Map(
    run.tasks.map(({ ordinal, attempt }) => [run.plan.operators[ordinal]?.id, attempt]),
  )
  const wanted = kind === 'logs' ? 'logs' : 'artifacts'
  const found: RunObject[] = []
  for await (const { key, bytes } of runs.listObjects(run.id)) {
    const [, operatorId, name = ''] = key.split('/')
    if (classifyEntry(name, attempts.get(operatorId) ?? 0) === wanted) found.push({ key, bytes })
  }
  return kind === 'leftovers' ? findUncommitted(found, run, runs) : found
}

/** The outputs of executions that were killed, or that lost the race for their commit. */
async function findUncommitted(
  objects: readonly RunObject[],
  { tasks }: RunRecord,
  runs: ArtifactStore,
): Promise<RunObject[]> {
  const outputs = tasks.flatMap(({ result }) => Object.values(result?.outputs ?? {}))
  // The database vouches for these without a request, also where a custom executor has written no marker.
  const inUse = new Set(outputs.flatMap(({ uri }) => uri.split('/').filter((part) => token.test(part))))
  const markers = new Map<string, string | null>()
  const uncommitted: RunObject[] = []
  for (const object of objects) {
    const [runId, operatorId, name = '', folder = ''] = object.key.split('/')
    const kind = parseAttemptEntry(name)?.kind
    // A staging folder has come with a copy from a disk.
    if (kind === 'staging') uncommitted.push(object)
    if (kind !== 'outputs' || !token.test(folder) || inUse.has(folder)) continue
    const marker = `${runId}/${operatorId}/${name}/${commitMarker}`
    if (!markers.has(marker)) markers.set(marker, (await runs.get(marker))?.toString() ?? null)
    if (!mayName(markers.get(marker) ?? null, folder)) uncommitted.push(object)
  }
  return uncommitted
}

/** A damaged marker may have named any folder. */
function mayName(marker: string | null, folder: string): boolean {
  try {
    return marker !== null && (JSON.parse(marker) as { readonly folder?: unknown }).folder === folder
  } catch {
    return true
  }
}
