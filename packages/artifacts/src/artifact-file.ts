/** Reads the files of committed artifacts. Their URIs come from workers, so each must lead below the artifact root. */
import { sidecarFile } from './artifact-layout.ts'
import { missingObject } from './artifact-store.ts'
import { locate, type ArtifactRoot, type StoredObject } from './references.ts'

/** Sidecars are small by contract (256 KiB); what is larger is not one. */
const maxSidecarBytes = 1_048_576

export interface ArtifactFile {
  readonly bytes: number
  /** Opened when it is read. Exactly `bytes` long, or it throws. */
  readonly content: AsyncIterable<Uint8Array>
  /**
   * The same bytes, for a reader that is done with each chunk before it asks for the next. The chunks may share a buffer,
   * which spares the garbage collector seconds of work on a large file.
   */
  readonly transientContent?: AsyncIterable<Uint8Array>
}

export function locateFile(uri: string, name: string, artifacts: ArtifactRoot): StoredObject {
  const { store, key } = locate(uri, artifacts)
  return { store, key: `${key}/${name}` }
}

export async function openFile(file: StoredObject): Promise<ArtifactFile> {
  const found = await file.store.head(file.key)
  if (found?.isFolder !== false) throw missingObject(file.key)
  const { bytes } = found
  return {
    bytes,
    content: contentOf(file, bytes),
    transientContent: contentOf(file, bytes, { reuseBuffer: true }),
  }
}

async function* contentOf(
  { store, key }: StoredObject,
  bytes: number,
  { reuseBuffer = false } = {},
): AsyncGenerator<Uint8Array> {
  let sent = 0
  for await (const chunk of store.stream(key, { reuseBuffer })) {
    sent += chunk.length
    yield chunk
  }
  // Artifacts never change. One that retention took away meanwhile must not look like a whole file.
  if (sent !== bytes) throw new Error('the file changed while it was sent')
}

export const artifactFile = async (
  uri: string,
  name: string,
  artifacts: ArtifactRoot,
): Promise<ArtifactFile> => openFile(locateFile(uri, name, artifacts))

/** Reads a whole file. Rejects if it is missing or larger than `maxBytes`. */
export async function readBounded({ store, key }: StoredObject, maxBytes: number): Promise<Buffer> {
  const content = await store.get(key, { start: 0, length: maxBytes + 1 })
  if (content === null) throw missingObject(key)
  if (content.length > maxBytes) throw new Error(`${key} is larger than ${maxBytes} bytes`)
  return content
}

/** The description beside an artifact. Rejects with whatever is wrong with it. */
export async function readSidecar(uri: string, artifacts: ArtifactRoot): Promise<Record<string, unknown>> {
  const content = await readBounded(locateFile(uri, sidecarFile, artifacts), maxSidecarBytes)
  return JSON.parse(content.toString()) as Record<string, unknown>
}
