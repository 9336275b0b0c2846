import { checkDocument, traceOperator, validateDocument } from './check-document.ts'
import type { SentDocument } from './sent-document.ts'

/** What is done with a document, here or in the thread for large ones. */
export const documentWork = {
  check: checkDocument,
  validate: validateDocument,
  trace: traceOperator,
} as const
export type DocumentWork = keyof typeof documentWork
export type WorkResult<W extends DocumentWork> = ReturnType<(typeof documentWork)[W]>

export interface DocumentChecks {
  /** Throws what the work throws. */
  do<W extends DocumentWork>(work: W, sent: SentDocument, givenName?: string): Promise<WorkResult<W>>
}
