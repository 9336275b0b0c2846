import type { AlgorithmManifest } from '@celeriac/contracts'
import type { ErrorCode, JsonObject } from '@celeriac/core'
import type { DocumentWork } from './document-work.ts'
import type { SentDocument } from './sent-document.ts'

/** What the thread is started with. */
export interface ThreadRules {
  readonly manifests: readonly AlgorithmManifest[]
  readonly executors: readonly string[]
}

export interface ThreadRequest {
  readonly work: DocumentWork
  readonly sent: SentDocument
  readonly givenName: string | undefined
}

/** One for each request, in their order. */
export type ThreadAnswer =
  | { readonly kind: 'done'; readonly result: unknown }
  | {
      readonly kind: 'refused'
      readonly code: ErrorCode
      readonly message: string
      readonly details: JsonObject
    }
  | { readonly kind: 'defect'; readonly message: string }
