/** This thread checks large documents, by the same functions that check small ones. */
import { createAlgorithmCatalog, type AlgorithmManifest } from '@celeriac/dag'
import { answerJobs } from '@celeriac/runtime/threads'
import { workerData } from 'node:worker_threads'
import { documentWork, type DocumentWork } from './document-work.ts'
import type { SentDocument } from './sent-document.ts'

export interface ThreadRules {
  readonly manifests: readonly AlgorithmManifest[]
  readonly executors: readonly string[]
  readonly notifyTargets: readonly string[] | undefined
}

export interface DocumentJob {
  readonly work: DocumentWork
  readonly sent: SentDocument
  readonly givenName: string | undefined
}

const { manifests, executors, notifyTargets } = workerData as ThreadRules
const rules = { algorithms: createAlgorithmCatalog(manifests), executors, notifyTargets }

answerJobs(({ work, sent, givenName }: DocumentJob) => documentWork[work](sent, givenName, rules))
