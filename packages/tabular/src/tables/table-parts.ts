import {
  type ArtifactFile,
  type ArtifactLayout,
  locateFile,
  openFile,
  readSidecar,
} from '@celeriac/artifacts'

export interface TablePart extends ArtifactFile {
  /** A local file, for the decoder processes. */
  readonly path: string
}

/**
 * The Parquet files of a table, in the order of their rows. A local operator writes one; Spark writes several, which the
 * sidecar lists. Rejects when one is gone or lies outside the artifact store.
 */
export async function tableParts(
  uri: string,
  artifacts: Pick<ArtifactLayout, 'root'>,
): Promise<readonly TablePart[]> {
  const { files } = await readSidecar(uri, artifacts).catch(() => ({ files: [] }))
  const listed = (Array.isArray(files) ? files : []).filter(
    (name): name is string => typeof name === 'string' && name.endsWith('.parquet'),
  )
  const parts: TablePart[] = []
  for (const name of listed.length > 0 ? listed : ['table.parquet']) {
    const file = locateFile(uri, name, artifacts)
    parts.push({ ...(await openFile(file)), path: await file.store.localPath(file.key) })
  }
  return parts
}
