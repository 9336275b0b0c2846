/**
 * Checks documents without holding up anybody else. A small one takes a few milliseconds and is checked at once; a large
 * one may take seconds, so it goes to a thread of its own, one at a time. The thread is started when it is first needed
 * and ended when nothing came for a while: it keeps the memory that the largest document took.
 *
 * What waits is bounded in number and bytes; beyond that documents are refused with "try again". A document whose check
 * does not end, or needs more memory than there is, costs its thread and nothing else.
 */
import { AppError, type Clock } from '@celeriac/core'
import { JobThread, type JobFault, entryBeside } from '@celeriac/runtime/threads'
import type { DocumentRules } from './check-document.ts'
import { documentWork, type DocumentChecks, type DocumentWork, type WorkResult } from './document-work.ts'
import type { SentDocument } from './sent-document.ts'
import type { DocumentJob, ThreadRules } from './document-thread.ts'

/** Up to this size a document is checked within some 10 ms. */
const smallBytes = 32 * 1_024
const mostWaiting = 32
const mostWaitingBytes = 64 * 1_048_576
/** The largest legal document takes two seconds, and ten times as long on a machine that is as busy. */
const longestCheckMs = 180_000
const idleMs = 30_000

export interface DocumentDeskOptions extends DocumentRules {
  readonly clock: Clock
  /** The thread gets these options of Node, or else those of this process. */
  readonly execArgv?: readonly string[]
}

export class DocumentDesk implements DocumentChecks {
  readonly #options: DocumentDeskOptions
  readonly #thread: JobThread<DocumentJob, unknown>

  constructor(options: DocumentDeskOptions) {
    const { algorithms, executors, notifyTargets, execArgv, clock } = options
    const workerData: ThreadRules = { manifests: algorithms.all(), executors, notifyTargets }
    this.#options = options
    this.#thread = new JobThread({
      entry: entryBeside(import.meta.url, 'document-thread'),
      worker: { name: 'documents', workerData, execArgv: execArgv?.slice() },
      clock,
      errorOf,
      longestJobMs: longestCheckMs,
      idleMs,
    })
  }

  /** Throws what the work throws, and LIMIT_DOCUMENTS. */
  async do<W extends DocumentWork>(work: W, sent: SentDocument, givenName?: string): Promise<WorkResult<W>> {
    const size = sent.bytes.length
    if (size <= smallBytes) return documentWork[work](sent, givenName, this.#options) as WorkResult<W>
    const { waiting } = this.#thread
    const bytes = waiting.reduce((sum, job) => sum + job.sent.bytes.length, size)
    if (waiting.length >= mostWaiting || bytes > mostWaitingBytes)
      throw new AppError(
        'LIMIT_DOCUMENTS',
        'too many large documents are waiting to be checked; try again later',
        {
          details: { waiting: waiting.length, retry_after_s: 5 },
        },
      )
    return (await this.#thread.run({ work, sent, givenName })) as WorkResult<W>
  }

  /** What still waits is refused. */
  stop(): Promise<void> {
    return this.#thread.stop(new AppError('LIMIT_DOCUMENTS', 'the scheduler is stopping; try another one'))
  }
}

function errorOf(fault: JobFault, cause: Error): Error {
  if (fault !== 'time' && fault !== 'memory') return cause
  const message = `checking the document takes too much ${fault}; split it`
  return new AppError('VALIDATION_DAG_INVALID', 'the DAG document has problems', {
    details: { problems: [{ code: 'document_too_large', severity: 'error', message, path: '' }] },
  })
}
