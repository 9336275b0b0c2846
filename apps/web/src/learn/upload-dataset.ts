import type { DatasetView, ProblemDetails } from '@celeriac/contracts/http'
import { ApiError, addressOf } from '../api/client.ts'
import { queryOf, type OptionTexts } from './reading-options.ts'

export interface Upload {
  readonly file: File
  readonly name: string
  /** Name in the file → name that is wanted. */
  readonly rename: Readonly<Record<string, string>>
  readonly options?: OptionTexts
  /** Of the data set whose place the file takes. */
  readonly replaces?: number | undefined
}

export interface UploadOptions {
  /** Share of the file that has left the browser; at 1 the server still checks it. */
  readonly onProgress: (share: number) => void
  readonly signal: AbortSignal
}

/** By XMLHttpRequest: `fetch` does not tell how much of a body was sent. */
export const uploadDataset = (
  { file, name, rename, options = {}, replaces }: Upload,
  { onProgress, signal }: UploadOptions,
): Promise<DatasetView> =>
  new Promise((resolve, reject) => {
    const request = new XMLHttpRequest()
    const address = addressOf('/api/v1/datasets', {
      name,
      ...queryOf(options),
      // As one object: names may hold a colon.
      ...(Object.keys(rename).length > 0 && { rename: JSON.stringify(rename) }),
      ...(replaces !== undefined && { id: replaces, replace: 'true' }),
      ...(/\.parquet$/i.test(file.name) && { format: 'parquet' }),
    })
    request.open('POST', address)
    request.responseType = 'json'
    request.setRequestHeader('accept', 'application/json')
    request.setRequestHeader('content-type', 'application/octet-stream')
    request.setRequestHeader('x-celeriac-console', '1')
    request.upload.addEventListener('progress', ({ loaded, total }) => onProgress(total && loaded / total))
    request.addEventListener('load', () => {
      const answer = request.response as unknown
      if (request.status < 300) resolve(answer as DatasetView)
      else reject(new ApiError(request.status, (answer ?? {}) as Partial<ProblemDetails>))
    })
    request.addEventListener('error', () => reject(new ApiError(0, { code: 'NETWORK' })))
    request.addEventListener('abort', () => reject(signal.reason as Error))
    signal.addEventListener('abort', () => request.abort(), { once: true })
    request.send(file)
  })
