/** Finds the metrics, curves and files that a Python step has recorded. `celeriac/tracking/record.py` has the format. */
import { commitMarker } from './artifact-layout.ts'
import type { ArtifactStore } from './artifact-store.ts'

/** The record among the outputs of an attempt that has succeeded. */
export const trackingFolder = '_tracking'
const maxIndexBytes = 16 * 1024 ** 2

export interface StoredTracking {
  /** The key of the folder with the index and the files. */
  readonly folder: string
  /** It comes from a worker, so check it. */
  readonly index: unknown
}

interface Owned {
  readonly attempt_id?: string | null
  readonly folder?: string
}

/** `prefix` is the key of an attempt. With its id, records of attempts from before a restore are passed over. */
export async function findTracking(
  runs: ArtifactStore,
  prefix: string,
  attemptId: string | null,
): Promise<StoredTracking | null> {
  const isOwn = ({ attempt_id: id }: Owned): boolean => attemptId === null || (id ?? attemptId) === attemptId
  // A worker commits first and then deletes the live record, so this order always finds one of the two.
  const live = await findLive(runs, prefix, isOwn)
  const marker = await readJson(runs, `${prefix}/${commitMarker}`)
  if (marker !== null && !isOwn(marker)) return findTracking(runs, `${prefix}.again-${attemptId}`, null)
  if (marker === null && live !== null) return live
  const folder = [prefix, marker?.folder ?? [], trackingFolder].flat().join('/')
  const index = await readJson(runs, `${folder}/index.json`)
  return index && { folder, index }
}

/** Each delivery of an attempt has a folder, and the names sort by their start. */
async function findLive(
  runs: ArtifactStore,
  prefix: string,
  isOwn: (index: Owned) => boolean,
): Promise<StoredTracking | null> {
  const folders: string[] = []
  for await (const { key } of runs.list(`${prefix}.tracking`)) folders.push(key)
  for (const folder of folders.toSorted().toReversed()) {
    const index = await readJson(runs, `${folder}/index.json`)
    if (index !== null && isOwn(index)) return { folder, index }
  }
  return null
}

async function readJson(runs: ArtifactStore, key: string): Promise<Owned | null> {
  const content = await runs.get(key, { start: 0, length: maxIndexBytes })
  return content && (JSON.parse(content.toString()) as Owned)
}
