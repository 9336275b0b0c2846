/** The download of a Files, an Object or a Model output, whose content the user's code may have written. */
import { artifactFile, type ArtifactLayout, isStoreFailure, readSidecar } from '@celeriac/artifacts'
import { storedFileName } from '@celeriac/contracts/http'
import { AppError, type ArtifactRef, type JsonObject, mayUse } from '@celeriac/core'
import { z } from 'zod'
import { attachment } from '../http/attachment.ts'
import type { Caller } from '../http/caller.ts'

/** A model's own file comes first. A worker wrote the list, so a name must not lead out of the folder. */
const modelFilesSchema = z.array(z.string().regex(/^\w[\w.-]*$/)).min(1)

/** Throws NOT_FOUND_OUTPUT with these details, and AUTH_FORBIDDEN. */
export async function sendStoredOutput(
  artifact: ArtifactRef | undefined,
  caller: Caller | null,
  details: JsonObject,
  artifacts: ArtifactLayout,
) {
  if (artifact?.type !== 'Files' && artifact?.type !== 'Object' && artifact?.type !== 'Model')
    throw new AppError('NOT_FOUND_OUTPUT', 'the operator has no files, object or model at this port', {
      details,
    })
  // Viewers get code only with its secrets hidden, which a pickle does not allow.
  if (artifact.type !== 'Files' && (caller === null || !mayUse(caller, 'editor')))
    throw new AppError('AUTH_FORBIDDEN', 'an object can hold code, so only an editor may download it', {
      details,
    })
  try {
    const sidecar = await readSidecar(artifact.uri, artifacts)
    const modelFile = artifact.type === 'Model' ? modelFilesSchema.parse(sidecar['files'])[0] : undefined
    const { bytes, content, transientContent } = await artifactFile(
      artifact.uri,
      modelFile ?? 'content',
      artifacts,
    )
    const headers = {
      'content-type': 'application/octet-stream',
      'content-length': String(bytes),
      'content-disposition': attachment(modelFile ?? storedFileName(sidecar)),
      'x-content-type-options': 'nosniff',
    }
    return { status: 200, headers, stream: transientContent ?? content } as const
  } catch (cause) {
    if (isStoreFailure(cause)) throw cause
    throw new AppError('NOT_FOUND_OUTPUT', 'the file of the output is gone', { cause, details })
  }
}
