import { isAppError, messageOf, type AppError } from '@celeriac/core'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parentPort } from 'node:worker_threads'

/** An error loses its class and its code between threads, so it crosses as data. */
export type ThreadAnswer<Result> =
  | { readonly result: Result }
  | { readonly refusal: Pick<AppError, 'code' | 'message' | 'details'> }
  | { readonly defect: string }

/** Finds the entry of a thread beside a module, whether the two are compiled or not. */
export const entryBeside = (moduleUrl: string, name: string): URL =>
  new URL(`./${name}${extname(fileURLToPath(moduleUrl))}`, moduleUrl)

/** The entry of a `JobThread` calls this to answer each job with what `work` returns or throws. */
export function answerJobs(work: (job: never) => unknown): void {
  const answerTo = (job: never): ThreadAnswer<unknown> => {
    try {
      return { result: work(job) }
    } catch (error) {
      if (!isAppError(error)) return { defect: messageOf(error) }
      return { refusal: { code: error.code, message: error.message, details: error.details } }
    }
  }
  parentPort?.on('message', (job) => parentPort?.postMessage(answerTo(job as never)))
}
