import { AppError, type ModelVersionRecord } from '@celeriac/core'
import { pipeline, Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { openFile } from './artifact-file.ts'
import { sidecarFile } from './artifact-layout.ts'
import { isStoreFailure } from './artifact-store.ts'
import { locate, type ArtifactRoot, type StoredObject } from './references.ts'
import { tarArchive, type TarEntry } from './tar-archive.ts'

export interface DeploymentFile extends StoredObject {
  readonly name: string
}

/** A deployment has a handful of files; the chain of transforms bounds them. */
const mostFiles = 1_000

/**
 * The files of a version: those that lie in its folder, and in no folder below. The URI comes from a worker's message:
 * it must lead below the artifact root, also after its links are followed, and a link in the folder is no file of it.
 *
 * @throws AppError NOT_FOUND_MODEL when they are not in the artifact store
 */
export async function findDeploymentFiles(
  { name, version, uri }: Pick<ModelVersionRecord, 'name' | 'version' | 'uri'>,
  artifacts: ArtifactRoot,
): Promise<readonly DeploymentFile[]> {
  try {
    const { store, key } = locate(uri, artifacts)
    const files: DeploymentFile[] = []
    for await (const entry of store.list((await store.head(key))?.key ?? key))
      if (!entry.isFolder && !entry.name.startsWith('.'))
        files.push({ store, key: entry.key, name: entry.name })
    if (!files.some((file) => file.name === sidecarFile) || files.length > mostFiles)
      throw new Error('the folder is not that of a deployment')
    return files.toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
  } catch (cause) {
    if (isStoreFailure(cause)) throw cause
    throw new AppError('NOT_FOUND_MODEL', 'the files of the model version are not in the artifact store', {
      cause,
      details: { name, version, uri },
    })
  }
}

/** A compressed tar archive of the files, in a folder. One file is open at a time, and closed when the reader leaves. */
export async function* deploymentArchive(
  folder: string,
  files: readonly DeploymentFile[],
): AsyncGenerator<Uint8Array> {
  const archive = Readable.from(tarArchive(entriesOf(folder, files)), { objectMode: false })
  // A failure reaches the loop below through the compressor.
  const compressed = pipeline(archive, createGzip(), () => undefined)
  yield* compressed as AsyncIterable<Uint8Array>
}

async function* entriesOf(folder: string, files: readonly DeploymentFile[]): AsyncGenerator<TarEntry> {
  const top = folder.replaceAll(/[/\\]/g, '_').replace(/^\.+/, '_')
  for (const file of files) {
    const { bytes, content } = await openFile(file)
    yield { path: `${top}/${file.name}`, size: bytes, content }
  }
}
