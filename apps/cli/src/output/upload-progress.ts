import type { UploadListener } from '@celeriac/client'
import type { Io } from '../io.ts'
import { fit } from './text-width.ts'

/** Shorter uploads are over before a line could be read. */
const firstAfterMs = 500
const redrawMs = 200
const mebibyte = 1_048_576

/** What of a file has been sent, as one line: `credit.csv  [=====     ]  50 %  2.1 of 4.2 MiB`. */
export function progressLine(name: string, sent: number, total: number): string {
  const share = total === 0 ? 1 : Math.min(1, sent / total)
  const filled = Math.round(share * 10)
  const bar = `[${'='.repeat(filled)}${' '.repeat(10 - filled)}]`
  const sizes = `${(sent / mebibyte).toFixed(1)} of ${(total / mebibyte).toFixed(1)} MiB`
  return `${name}  ${bar}  ${Math.floor(share * 100)} %  ${sent < total ? sizes : 'uploaded; the server is validating it'}`
}

export interface UploadProgress {
  readonly show: UploadListener
  /** Takes the line away: the server has answered. */
  readonly end: () => void
}

/** One line on the terminal that tells how much of a file was sent; nothing elsewhere. */
export async function uploadProgress(
  file: { readonly name: string; readonly bytes: number },
  io: Pick<Io, 'isTty' | 'columns'>,
): Promise<UploadProgress> {
  if (!io.isTty) return { show: () => undefined, end: () => undefined }
  const { createLogUpdate } = await import('log-update')
  const log = createLogUpdate(process.stderr)

  let isShown = false
  let nextAt = Date.now() + firstAfterMs
  const show: UploadListener = ({ sent }) => {
    // The end is never left out: checking a large file takes the server a while.
    if (Date.now() < nextAt && !(isShown && sent === file.bytes)) return
    isShown = true
    nextAt = Date.now() + redrawMs
    log(fit(progressLine(file.name, sent, file.bytes), io.columns))
  }
  return { show, end: () => log.clear() }
}
