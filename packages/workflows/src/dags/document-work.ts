import type { Topology } from '@celeriac/broker'
import type { AlgorithmCatalog } from '@celeriac/dag'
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

export interface DocumentCheckDeps {
  readonly algorithms: AlgorithmCatalog
  readonly topology: Topology
  readonly documents?: DocumentChecks
}

/** The given checks; without them those that are made at once. */
export const documentChecks = ({ documents, algorithms, topology }: DocumentCheckDeps): DocumentChecks =>
  documents ?? {
    do: async <W extends DocumentWork>(work: W, sent: SentDocument, givenName?: string) =>
      documentWork[work](sent, givenName, {
        algorithms,
        executors: topology.operatorExecutors,
      }) as WorkResult<W>,
  }
