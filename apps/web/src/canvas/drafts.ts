import type { BundleFiles } from '@celeriac/contracts/http'
import { createStore, del, entries, get, promisifyRequest, type UseStore } from 'idb-keyval'
import { basePath } from '../api/base-path.ts'
import type { Draft } from '../document/draft.ts'
import { randomHex } from '../run/start/run-key.ts'

/** Work that is on no server yet, with its history. Consoles up to 0.3 stored none of the optional fields. */
export interface KeptDraft {
  readonly content: Draft
  /** The version that it began from; 0: none. */
  readonly baseVersion: number
  readonly at: string
  readonly name?: string | null
  /** Retention may delete that version and the edited files on the server, so the draft has its own copies. */
  readonly baseText?: string | undefined
  readonly bundles?: Readonly<Record<string, BundleFiles>>
}

/** The parts of the editor's address that name a draft. */
export interface DraftAddress {
  /** An id, or `new`. */
  readonly dag: string
  readonly version?: string
  readonly draft?: string
}

export interface ListedDraft extends KeptDraft {
  readonly key: string
  readonly address: DraftAddress
}

let store: UseStore | null = null
const open = (): UseStore => (store ??= createStore(`celeriac-drafts${basePath}`, 'drafts'))

/** Consoles up to 0.3 kept one new DAG, without an id. */
const formerId = 'first'
export const createDraftId = (): string => randomHex(4)

/** Drafts of one person on one server: several may share a browser. */
export function draftKey(user: string, { dag, version = '', draft = '' }: DraftAddress): string {
  const suffix = draft === formerId ? '' : draft || (version && `v${version}`)
  return `${user}\n${dag} ${suffix}`.trimEnd()
}

function readAddress(key: string): DraftAddress {
  const [dag = '', suffix] = key.slice(key.lastIndexOf('\n') + 1).split(' ')
  if (suffix === undefined) return dag === 'new' ? { dag, draft: formerId } : { dag }
  return /^v-?\d+$/.test(suffix) ? { dag, version: suffix.slice(1) } : { dag, draft: suffix }
}

/** An unused key for another draft of the same DAG. */
export const createSiblingKey = (key: string): string =>
  draftKey(key.slice(0, key.lastIndexOf('\n')), { dag: readAddress(key).dag, draft: createDraftId() })

/** Some private windows have no storage. */
const withStorage = <T>(use: () => Promise<T>, otherwise: T): Promise<T> =>
  Promise.resolve()
    .then(use)
    .catch(() => otherwise)

export const readDraft = (key: string): Promise<KeptDraft | null> =>
  withStorage(async () => (await get<KeptDraft>(key, open())) ?? null, null)

/** Newest first. */
export const listDrafts = async (user: string): Promise<ListedDraft[]> =>
  (await withStorage(() => entries<string, KeptDraft>(open()), []))
    .filter(([key]) => key.startsWith(`${user}\n`))
    .map(([key, draft]) => Object.assign(draft, { key, address: readAddress(key) }))
    .toSorted((a, b) => b.at.localeCompare(a.at))

/**
 * Stores a draft, or deletes it with null. `seen` has the times of the drafts that the caller has read or written. Any other
 * draft under this key is another tab's work, and moves to a key of its own. Returns false if nothing could be stored.
 */
export const keepDraft = (
  key: string,
  draft: KeptDraft | null,
  seen?: ReadonlySet<string>,
): Promise<boolean> =>
  withStorage(
    () =>
      open()('readwrite', (drafts) => {
        const reading = drafts.get(key) as IDBRequest<KeptDraft | undefined>
        reading.addEventListener('success', () => {
          const other = reading.result
          if (other !== undefined && seen?.has(other.at) !== true) drafts.put(other, createSiblingKey(key))
        })
        if (draft === null) drafts.delete(key)
        else drafts.put(draft, key)
        return promisifyRequest(drafts.transaction).then(() => true)
      }),
    false,
  )

export const dropDraft = (key: string): Promise<void> => withStorage(() => del(key, open()), undefined)

/** Deletes a listed draft, unless a tab has changed it since. */
export const dropUnchangedDraft = ({ key, at }: ListedDraft): Promise<void> =>
  open()('readwrite', (drafts) => {
    const reading = drafts.get(key) as IDBRequest<KeptDraft | undefined>
    reading.addEventListener('success', () => {
      if (reading.result?.at === at) drafts.delete(key)
    })
    return promisifyRequest(drafts.transaction)
  })

/** Stores a text as the draft of a new DAG. Returns its id, or null if it cannot be stored. */
export async function openAsNew(user: string, text: string): Promise<string | null> {
  const draft = createDraftId()
  const isKept = await keepDraft(draftKey(user, { dag: 'new', draft }), {
    content: { text, typed: [], history: { done: [], undone: [], nextId: 1 } },
    baseVersion: 0,
    at: new Date().toISOString(),
  })
  return isKept ? draft : null
}
