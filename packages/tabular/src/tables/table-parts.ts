import {
  type ArtifactFile,
  type ArtifactLayout,
  isObjectStore,
  locateFile,
  objectAt,
  openFile,
  parentOf,
  readSidecar,
  unlessUnreadable,
} from '@celeriac/artifacts'
import type { FileSource } from '../decoding/file-source.ts'

export interface TablePart extends ArtifactFile {
  /** The file for a decoder process. */
  readonly source: () => Promise<FileSource>
}

/** Larger objects are read in the ranges that a page needs. */
const maxCachedBytes = 16 * 1_048_576
const partsAtOnce = 16

/** Prepares a file of the artifact store for a decoder process. */
export async function fileSourceAt(url: string, bytes: number): Promise<FileSource> {
  const { store, key } = objectAt(url)
  return isObjectStore(url) && bytes > maxCachedBytes
    ? { root: parentOf(url), key, bytes }
    : store.localPath(key)
}

/**
 * The Parquet files of a table, in the order of their rows. A local operator writes one; Spark writes several, which the
 * sidecar lists. Rejects when one is gone or lies outside the artifact store.
 */
export async function tableParts(
  uri: string,
  artifacts: Pick<ArtifactLayout, 'root'>,
): Promise<readonly TablePart[]> {
  const { files } = await unlessUnreadable(readSidecar(uri, artifacts), { files: [] })
  const listed = (Array.isArray(files) ? files : []).filter(
    (name): name is string => typeof name === 'string' && name.endsWith('.parquet'),
  )
  const { root } = artifacts
  async function openPart(name: string): Promise<TablePart> {
    const file = locateFile(uri, name, artifacts)
    const opened = await openFile(file)
    const { bytes } = opened
    // A page needs few of a table's parts, so those are never downloaded whole.
    const isRanged = isObjectStore(root) && (bytes > maxCachedBytes || listed.length > 1)
    const source = async (): Promise<FileSource> =>
      isRanged ? { root, key: file.key, bytes } : file.store.localPath(file.key)
    return { ...opened, source }
  }
  const names = listed.length > 0 ? [...listed] : ['table.parquet']
  const parts: TablePart[] = []
  while (names.length > 0) parts.push(...(await Promise.all(names.splice(0, partsAtOnce).map(openPart))))
  return parts
}
