import type { BundleFiles } from '@celeriac/contracts/http'
import { queryClient } from '../../api/queries.ts'
import { createSiblingKey, keepDraft, type KeptDraft } from '../../canvas/drafts.ts'
import type { Editor } from '../../canvas/editor-state.ts'
import { readBundle } from '../../compare/code-files.ts'
import { bundleOf } from '../../document/operator-bundle.ts'
import { applyEdits } from '../../document/text-edits.ts'
import { targetNameOf } from './saved.ts'
import type { Publishing } from './use-publishing.ts'

export type DraftState = 'saved' | 'draft' | 'unkept'
type Place = Pick<Publishing, 'draftKey' | 'saved' | 'base'>

/** Writes the open document to the browser's storage. A tab that only looks writes nothing. */
export class DraftWriter {
  readonly #editor: Editor
  readonly #seen = new Set<string>()
  readonly #bundles = new Map<string, BundleFiles>()
  /** The draft that this tab last read or wrote. */
  #stored: { readonly key: string; readonly draft: KeptDraft } | null = null
  #turn = 0

  constructor(editor: Editor, key: string, draft: KeptDraft | null) {
    this.#editor = editor
    this.noteStored(key, draft)
  }

  noteStored(key: string, draft: KeptDraft | null): void {
    this.#stored = draft && { key, draft }
    if (draft !== null) this.#seen.add(draft.at)
    for (const [id, files] of Object.entries(draft?.bundles ?? {})) this.#bundles.set(id, files)
  }

  /** Returns null if a later call has overtaken this one. */
  async keep(place: Place): Promise<DraftState | null> {
    const turn = (this.#turn += 1)
    // The text must not wait for the server, so edited files follow in a second write.
    let state = await this.#write(place, turn)
    if (state === 'draft' && (await this.#fetchBundles(place))) state = await this.#write(place, turn)
    return turn === this.#turn ? state : null
  }

  async keepCopy(place: Place): Promise<boolean> {
    await this.#fetchBundles(place)
    return keepDraft(createSiblingKey(place.draftKey), await this.#capture(place))
  }

  async #write(place: Place, turn: number): Promise<DraftState | null> {
    const { draftKey: key, saved } = place
    const captured = await this.#capture(place)
    if (turn !== this.#turn) return null
    const draft = textOf(captured) === saved.text ? null : captured
    const before = this.#stored
    if (before !== null && before.key !== key) {
      // The first publication has given the document another key.
      this.#stored = null
      void keepDraft(before.key, null, this.#seen)
    }
    if (describe(draft) !== describe(before?.key === key ? before.draft : null)) {
      this.noteStored(key, draft)
      if (!(await keepDraft(key, draft, this.#seen))) {
        this.#stored = before
        return 'unkept'
      }
      void queryClient.resetQueries({ queryKey: ['drafts'] })
    }
    return draft === null ? 'saved' : 'draft'
  }

  async #capture(place: Place): Promise<KeptDraft> {
    const content = await this.#editor.session.draft()
    const edited = this.#listEditedBundles(place)
    return {
      content,
      name: targetNameOf(this.#editor.store.getState().document.name, place.saved),
      baseVersion: place.base.version,
      baseText: place.base.text,
      bundles: Object.fromEntries([...this.#bundles].filter(([id]) => edited.includes(id))),
      at: new Date().toISOString(),
    }
  }

  #listEditedBundles({ base, saved }: Place): string[] {
    const { operators } = this.#editor.store.getState().document
    const ids = new Set([...operators.values()].flatMap((operator) => bundleOf(operator) ?? []))
    return [...ids].filter((id) => !(base.text ?? saved.text).includes(id))
  }

  /** Returns whether any was missing. One that cannot be read is tried again after the next change. */
  async #fetchBundles(place: Place): Promise<boolean> {
    const missing = this.#listEditedBundles(place).filter((id) => !this.#bundles.has(id))
    await Promise.allSettled(missing.map(async (id) => this.#bundles.set(id, await readBundle(id))))
    return missing.length > 0
  }
}

const textOf = ({ content }: KeptDraft): string => applyEdits(content.text, content.typed)
const describe = (draft: KeptDraft | null): string | null =>
  draft && [draft.baseVersion, Object.keys(draft.bundles ?? {}).length, textOf(draft)].join()
