/** The download of a Files or an Object output, whose content the user's code has written. */
import { artifactFile, type ArtifactLayout, isStoreFailure, readSidecar } from '@celeriac/artifacts'
import { storedFileName } from '@celeriac/contracts/http'
import { AppError, type ArtifactRef, type JsonObject, mayUse } from '@celeriac/core'
import { attachment } from '../http/attachment.ts'
import type { Caller } from '../http/caller.ts'

/** Throws NOT_FOUND_OUTPUT with these details, and AUTH_FORBIDDEN. */
export async function sendStoredOutput(
  artifact: ArtifactRef | undefined,
  caller: Caller | null,
  details: JsonObject,
  artifacts: ArtifactLayout,
) {
  if (artifact?.type !== 'Files' && artifact?.type !== 'Object')
    throw new AppError('NOT_FOUND_OUTPUT', 'the operator has no files and no object at this port', {
      details,
    })
  // Viewers get code only with its secrets hidden, which a pickle does not allow.
  if (artifact.type === 'Object' && (caller === null || !mayUse(caller, 'editor')))
    throw new AppError('AUTH_FORBIDDEN', 'an object can hold code, so only an editor may download it', {
      details,
    })
  try {
    const sidecar = await readSidecar(artifact.uri, artifacts)
    const { bytes, content, transientContent } = await artifactFile(artifact.uri, 'content', artifacts)
    const headers = {
      'content-type': 'application/octet-stream',
      'content-length': String(bytes),
      'content-disposition': attachment(storedFileName(sidecar)),
      'x-content-type-options': 'nosniff',
    }
    return { status: 200, headers, stream: transientContent ?? content } as const
  } catch (cause) {
    if (isStoreFailure(cause)) throw cause
    throw new AppError('NOT_FOUND_OUTPUT', 'the file of the output is gone', { cause, details })
  }
}
