import { createStore, del, get, set, type UseStore } from 'idb-keyval'
import { basePath } from '../api/base-path.ts'
import type { Draft } from '../document/draft.ts'

/** Work that is on no server yet, with its history. */
export interface KeptDraft {
  readonly content: Draft
  /** The version that it began from; 0: none. */
  readonly baseVersion: number
  readonly at: string
}

let store: UseStore | null = null
const open = (): UseStore => (store ??= createStore(`celeriac-drafts${basePath}`, 'drafts'))

/** Drafts of one person on one server: several may share a browser. */
export const draftKey = (user: string, dag: string): string => `${user}\n${dag}`

/** Null also where the browser keeps nothing, as in some private windows. */
export const readDraft = (key: string): Promise<KeptDraft | null> =>
  Promise.resolve()
    .then(() => get<KeptDraft>(key, open()))
    .then((draft) => draft ?? null)
    .catch(() => null)

/** False: it cannot be kept. */
export const keepDraft = (key: string, draft: KeptDraft): Promise<boolean> =>
  Promise.resolve()
    .then(() => set(key, draft, open()))
    .then(() => true)
    .catch(() => false)

export const dropDraft = (key: string): Promise<void> =>
  Promise.resolve()
    .then(() => del(key, open()))
    .catch(() => undefined)

/** A text as the draft of the document that has no name yet. */
export const openAsNew = (user: string, text: string): Promise<boolean> =>
  keepDraft(draftKey(user, 'new'), {
    content: { text, typed: [], history: { done: [], undone: [], nextId: 1 } },
    baseVersion: 0,
    at: new Date().toISOString(),
  })
