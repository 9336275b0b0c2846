import { ApiError } from './api-error.ts'

export type UploadListener = (progress: { readonly sent: number; readonly total: number | undefined }) => void

/** Browsers use XMLHttpRequest for progress, because their `fetch` does not report how much of a body was sent. */
export const sendWithXhr = (
  url: string,
  init: { method: string; headers: Record<string, string>; body: Blob; signal: AbortSignal },
  onProgress: UploadListener,
): Promise<Response> =>
  new Promise((resolve, reject) => {
    init.signal.throwIfAborted()
    const request = new XMLHttpRequest()
    request.open(init.method, url)
    for (const [name, value] of Object.entries(init.headers)) request.setRequestHeader(name, value)
    request.upload.addEventListener('progress', ({ loaded, total }) => onProgress({ sent: loaded, total }))
    request.addEventListener('load', () =>
      resolve(new Response(request.responseText || null, { status: request.status })),
    )
    for (const event of ['error', 'abort'])
      request.addEventListener(event, () => reject(new Error('the upload failed')))
    init.signal.addEventListener('abort', () => request.abort(), { once: true })
    request.send(init.body)
  })

export async function* reportProgress(
  chunks: AsyncIterable<Uint8Array>,
  total: number | undefined,
  onProgress: UploadListener | undefined,
): AsyncGenerator<Uint8Array> {
  let sent = 0
  try {
    for await (const chunk of chunks) {
      yield chunk
      sent += chunk.length
      onProgress?.({ sent, total })
    }
  } catch (cause) {
    const detail = `cannot read the data to upload (${String(cause)})`
    throw new ApiError(400, { code: 'UNREADABLE_UPLOAD', detail }, { cause })
  }
}

/** `fetch` wraps both the failure of a body and a refused redirect in an error that names neither. */
export function explainUploadFailure(error: Error, server: string): Error {
  const { cause } = error
  if (cause instanceof ApiError) return cause
  if (!(cause instanceof Error) || cause.message !== 'unexpected redirect') return error
  const detail = `the server${server && ` at ${server}`} redirects the upload, which cannot be sent twice; use the address that it redirects to, for example with https://`
  return new ApiError(400, { code: 'UPLOAD_REDIRECTED', detail }, { cause: error })
}
