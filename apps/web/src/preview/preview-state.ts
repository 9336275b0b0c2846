import type { PreviewView } from '@celeriac/contracts/http'
import { createStore, useStore, type StoreApi } from 'zustand'
import { useEditor, type Editor } from '../canvas/editor-state.ts'
import type { DagDocument } from '../document/document.ts'
import type { RunValues } from '../run/start/run-values.ts'

/** What a preview found for one operator. It holds as long as the operator and those before it stay as in `document`. */
export interface OperatorPreview {
  readonly document: DagDocument
  readonly view: PreviewView['operators'][number]
}
export type PreviewTable = OperatorPreview['view']['outputs'][number]
export type Previewed = ReadonlyMap<string, OperatorPreview>

export type PreviewStatus =
  | { readonly kind: 'empty' | 'pending' | 'done' }
  /** `code` is the server's, or `role`, `unreachable` or `refused`. */
  | { readonly kind: 'unchecked'; readonly code: string; readonly message: string }

export interface PreviewState {
  readonly status: PreviewStatus
  readonly previewed: Previewed
  readonly declared: NonNullable<PreviewView['parameters']>
  readonly values: RunValues
  /** Some operators are previewed only on request. */
  readonly hasCode: boolean
  /** A new object asks for a preview although the document has not changed. Code runs only for that one. */
  readonly request: { readonly runsCode: boolean } | null
}

const stores = new WeakMap<Editor, StoreApi<PreviewState>>()

export function previewStoreOf(editor: Editor): StoreApi<PreviewState> {
  const store =
    stores.get(editor) ??
    createStore<PreviewState>(() => ({
      status: { kind: 'pending' },
      previewed: new Map(),
      declared: [],
      values: {},
      hasCode: false,
      request: null,
    }))
  stores.set(editor, store)
  return store
}

export const usePreviewState = <T>(choose: (state: PreviewState) => T): T =>
  useStore(previewStoreOf(useEditor()), choose)

/** For `columnsAt`. */
export const usePreviewed = (): Previewed => usePreviewState((state) => state.previewed)
