import { placeOperators } from '../document/commands/index.ts'
import type { DagDocument, Point } from '../document/document.ts'
import { operatorSize } from '../graph/graph-data.ts'
import { LayoutClient, type Places } from '../workers/layout-client.ts'
import type { Editor } from './editor-state.ts'
import { fitAll } from './navigate.ts'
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

/** For documents without coordinates: to look at, until somebody moves something or keeps the layout. */
export async function placeForViewing(editor: Editor): Promise<void> {
  const { document } = editor.store.getState()
  const missing = [...document.operators.values()].filter(({ at }) => at === null)
  if (missing.length === 0) return
  const isWhole = missing.length === document.operators.size
  const laid = await layoutOf(
    document,
    (id) => document.operators.get(id)?.at ?? null,
    missing.map(({ id }) => id),
  )
  if (laid === null) return
  // Beside what has its place.
  const right = isWhole ? 0 : Math.max(...[...document.operators.values()].map(({ at }) => at?.x ?? 0)) + 260
  const left = isWhole ? 0 : Math.min(...[...laid.values()].map(({ x }) => x))
  editor.set({ places: new Map([...laid].map(([id, { x, y }]) => [id, { x: x - left + right, y }])) })
}
