import { keepView, moveOperators, placeOperators } from '../../document/commands/index.ts'
import type { Point } from '../../document/document.ts'
import { reachedFrom } from '../../document/ports.ts'
import type { GraphOperator } from '../../graph/graph-data.ts'
import type { Editor } from '../editor-state.ts'

/** What a view needs to know of an operator to show it. */
export function boxOf({ store }: Editor, id: string): GraphOperator | null {
  const { document, places } = store.getState()
  const at = document.operators.get(id)?.at ?? places.get(id)
  return at === undefined
    ? null
    : { id, title: '', subtitle: '', category: 'unknown', at, inputs: [], outputs: [] }
}

/** Chooses an operator, brings it into view and gives it the keyboard. */
export function show(editor: Editor, id: string): void {
  const box = boxOf(editor, id)
  if (box === null) return
  editor.select([id])
  editor.host.view()?.reveal(box)
  editor.host.view()?.focus(id)
}

export function fitAll(editor: Editor): void {
  const { document, selected } = editor.store.getState()
  const ids = selected.size > 1 ? selected : document.operators.keys()
  editor.host.view()?.fit([...ids].flatMap((id) => boxOf(editor, id) ?? []))
}

/** Moving the view changes nothing in the document until somebody asks for it. */
export function keepThisView({ host, change }: Editor): void {
  const now = host.view()?.current()
  if (now !== undefined) change((document) => keepView(document, { translate: now.at, scale: now.scale }))
}

/** A burst of keys is one step of the history. */
export const move =
  (x: number, y: number) =>
  ({ store, change }: Editor): void => {
    const { selected, places } = store.getState()
    change((document) => moveOperators(document, { ids: selected, by: { x, y }, shownAt: places }), 'move')
  }

export function selectReached(editor: Editor, direction: 'upstream' | 'downstream'): void {
  const { document, selected } = editor.store.getState()
  const reached = [...selected].flatMap((id) => [id, ...reachedFrom(document, id, direction)])
  editor.select(reached)
}

type Direction = 'upstream' | 'downstream' | 'left' | 'right'

/** Along edges up and down, to the next one on the same height left and right. */
export const go =
  (direction: Direction) =>
  (editor: Editor): void => {
    const { document, selected } = editor.store.getState()
    const [from] = selected
    const [first] = document.operators.keys()
    const next = from === undefined ? first : neighbourOf(editor, from, direction)
    if (next !== undefined) show(editor, next)
  }

function neighbourOf(editor: Editor, id: string, direction: Direction): string | undefined {
  const { document } = editor.store.getState()
  const own = boxOf(editor, id)?.at
  if (own === undefined) return undefined
  if (direction === 'upstream') return document.edges.find(({ target }) => target === id)?.source
  if (direction === 'downstream') return document.edges.find(({ source }) => source === id)?.target
  const sign = direction === 'left' ? -1 : 1
  const distance = (at: Point): number => Math.abs(at.x - own.x) + 3 * Math.abs(at.y - own.y)
  let best: { readonly id: string; readonly away: number } | undefined
  for (const other of document.operators.keys()) {
    const at = boxOf(editor, other)?.at
    if (at === undefined || other === id || (at.x - own.x) * sign <= 0) continue
    const away = distance(at)
    if (best === undefined || away < best.away) best = { id: other, away }
  }
  return best?.id
}

/** Below each other (`x`) or side by side (`y`), at the place of the first of them. */
export const align =
  (axis: 'x' | 'y') =>
  (editor: Editor): void => {
    const places = [...editor.store.getState().selected].flatMap((id): [string, Point][] => {
      const at = boxOf(editor, id)?.at
      return at === undefined ? [] : [[id, at]]
    })
    const least = Math.min(...places.map(([, at]) => at[axis]))
    editor.change((document) =>
      placeOperators(document, new Map(places.map(([id, at]) => [id, { ...at, [axis]: least }]))),
    )
  }
