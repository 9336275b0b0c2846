import { placeOperators } from '../../document/commands/index.ts'
import type { DagDocument, Point } from '../../document/document.ts'
import { operatorSize } from '../../graph/graph-data.ts'
import { LayoutClient, type Places } from '../../workers/layout-client.ts'
import type { Editor } from '../editor-state.ts'
import { fitLayout, needsLayout, placeMissing } from './missing-places.ts'
import { fitAll } from '../commands/navigate.ts'
import { uncoverOperators } from './note-places.ts'

const client = new LayoutClient()

const layoutOf = (
  { operators, edges }: DagDocument,
  placeOf: (id: string) => Point | null,
  ids: Iterable<string>,
): Promise<Places | null> =>
  client.layout({
    operators: [...ids].filter((id) => operators.has(id)).map((id) => ({ id, at: placeOf(id) })),
    edges,
    size: operatorSize,
  })

/** The selection, or all: one step that can be undone. */
export function layOut(editor: Editor): void {
  const { document, selected, places } = editor.store.getState()
  const ids = selected.size > 1 ? selected : document.operators.keys()
  void layoutOf(document, (id) => document.operators.get(id)?.at ?? places.get(id) ?? null, ids).then(
    (laid) => {
      if (laid === null) return
      editor.change((now) => uncoverOperators(placeOperators(now, laid), places))
      fitAll(editor)
    },
  )
}

/** Gives operators without coordinates a place on the canvas, now and after each change. The document stays as it is. */
export async function placeForViewing(editor: Editor): Promise<void> {
  const { document: opened } = editor.store.getState()
  const laid = needsLayout(opened) ? await layoutOf(opened, () => null, opened.operators.keys()) : null
  const known: Places = laid === null ? new Map() : fitLayout(opened, laid)
  editor.set({ places: placeMissing(opened, known) })
  editor.store.subscribe(({ document, places: shown }, previous) => {
    if (document === previous.document) return
    const places = placeMissing(document, known)
    if (places !== shown) editor.set({ places })
  })
}
