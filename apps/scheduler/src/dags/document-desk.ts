/**
 * Checks documents without holding up anybody else. A small one takes a few milliseconds and is checked at once; a large
 * one may take seconds, so it goes to a thread of its own, one at a time. The thread is started when it is first needed
 * and ended when nothing came for a while: it keeps the memory that the largest document took.
 *
 * What waits is bounded in number and bytes; beyond that documents are refused with "try again". A document whose check
 * does not end, or needs more memory than there is, costs its thread and nothing else.
 */
import { AppError, type Clock } from '@celeriac/core'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { Worker, type WorkerOptions } from 'node:worker_threads'
import type { DocumentRules } from './check-document.ts'
import { documentWork, type DocumentChecks, type DocumentWork, type WorkResult } from './document-work.ts'
import type { SentDocument } from './sent-document.ts'
import type { ThreadAnswer, ThreadRequest, ThreadRules } from './thread-protocol.ts'

/** Up to this size a document is checked within some 10 ms. */
const smallBytes = 32 * 1_024
const mostWaiting = 32
const mostWaitingBytes = 64 * 1_048_576
/** The largest legal document takes two seconds, and ten times as long on a machine that is as busy. */
const longestCheckMs = 180_000
const idleMs = 30_000

/** Beside this file, compiled or not. */
const entry = new URL(`./document-thread${path.extname(fileURLToPath(import.meta.url))}`, import.meta.url)

interface Waiting {
  readonly request: ThreadRequest
  readonly resolve: (result: unknown) => void
  readonly reject: (error: Error) => void
}

export interface DocumentDeskOptions extends DocumentRules {
  readonly clock: Clock
  /** Options of Node for the thread. Default: those of this process. */
  readonly execArgv?: readonly string[]
}

export class DocumentDesk implements DocumentChecks {
  readonly #options: DocumentDeskOptions
  readonly #waiting: Waiting[] = []
  #waitingBytes = 0
  #thread: Worker | null = null
  #current: Waiting | null = null
  #cancelTimer: () => void = () => undefined

  constructor(options: DocumentDeskOptions) {
    this.#options = options
  }

  /** Throws what the work throws, and LIMIT_DOCUMENTS. */
  async do<W extends DocumentWork>(work: W, sent: SentDocument, givenName?: string): Promise<WorkResult<W>> {
    const size = sent.bytes.length
    if (size <= smallBytes) return documentWork[work](sent, givenName, this.#options) as WorkResult<W>
    if (this.#waiting.length >= mostWaiting || this.#waitingBytes + size > mostWaitingBytes)
      throw new AppError('LIMIT_DOCUMENTS', 'too many large documents wait to be checked; try again later', {
        details: { waiting: this.#waiting.length, retry_after_s: 5 },
      })
    return new Promise((resolve, reject) => {
      const request = { work, sent, givenName }
      this.#waiting.push({ request, resolve: resolve as (result: unknown) => void, reject })
      this.#waitingBytes += size
      this.#next()
    })
  }

  /** What still waits is refused. */
  async stop(): Promise<void> {
    const stopped = new AppError('LIMIT_DOCUMENTS', 'the scheduler stops; try again at another one')
    for (const { reject } of this.#waiting.splice(0)) reject(stopped)
    this.#current?.reject(stopped)
    await this.#endThread()
  }

  #next(): void {
    if (this.#current !== null) return
    this.#cancelTimer()
    const next = this.#waiting.shift()
    if (next === undefined) {
      this.#cancelTimer = this.#options.clock.after(idleMs, () => void this.#endThread())
      return
    }
    this.#waitingBytes -= next.request.sent.bytes.length
    this.#current = next
    this.#cancelTimer = this.#options.clock.after(longestCheckMs, () => this.#giveUp('time'))
    this.#thread ??= this.#startThread()
    this.#thread.postMessage(next.request)
  }

  #startThread(): Worker {
    const { algorithms, executors, execArgv } = this.#options
    const rules: ThreadRules = { manifests: algorithms.all(), executors }
    const options: WorkerOptions = { workerData: rules, name: 'documents' }
    const thread = new Worker(
      entry,
      execArgv === undefined ? options : { ...options, execArgv: [...execArgv] },
    )
    // It must not keep a process alive that has nothing else to do.
    thread.unref()
    const isCurrent = (): boolean => this.#thread === thread
    thread.on('message', (answer: ThreadAnswer) => isCurrent() && this.#end(answer))
    thread.on('error', (error: NodeJS.ErrnoException) => {
      if (!isCurrent()) return
      if (error.code === 'ERR_WORKER_OUT_OF_MEMORY') this.#giveUp('memory')
      else this.#lose(error)
    })
    return thread
  }

  #end(answer: ThreadAnswer): void {
    const ended = this.#current
    this.#current = null
    if (answer.kind === 'done') ended?.resolve(answer.result)
    else if (answer.kind === 'refused')
      ended?.reject(new AppError(answer.code, answer.message, { details: answer.details }))
    else ended?.reject(new Error(answer.message))
    this.#next()
  }

  #giveUp(what: 'time' | 'memory'): void {
    const problem = {
      code: 'document_too_large',
      severity: 'error',
      message: `checking the document takes too much ${what}; split it`,
      path: '',
    }
    this.#lose(
      new AppError('VALIDATION_DAG_INVALID', 'the DAG document has problems', {
        details: { problems: [problem] },
      }),
    )
  }

  /** The thread is of no use any more; the next document gets a new one. */
  #lose(error: Error): void {
    const lost = this.#current
    this.#current = null
    void this.#endThread()
    lost?.reject(error)
    this.#next()
  }

  async #endThread(): Promise<void> {
    const thread = this.#thread
    this.#thread = null
    this.#cancelTimer()
    await thread?.terminate()
  }
}
