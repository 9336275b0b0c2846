/** The thread behind `row-reader.ts`: reads one body after the other. */
import { isAppError, type ErrorCode, type JsonObject } from '@celeriac/core'
import { parentPort } from 'node:worker_threads'
import { readRows, type ReadBody, type RowsJob } from './read-rows.ts'

/** An error as it crosses threads; `code` null: a defect. */
export interface ThreadFault {
  readonly code: ErrorCode | null
  readonly message: string
  readonly details: JsonObject
}

export type ThreadAnswer = { readonly body: ReadBody } | { readonly fault: ThreadFault }

const answerTo = (job: RowsJob): ThreadAnswer => {
  try {
    return { body: readRows(job) }
  } catch (error) {
    const fault = isAppError(error)
      ? { code: error.code, message: error.message, details: error.details }
      : { code: null, message: String(error), details: {} }
    return { fault }
  }
}

parentPort?.on('message', (job: RowsJob) => parentPort?.postMessage(answerTo(job)))
