import { changeNote, readNotes } from '../../document/notes.ts'
import { measureBox, noteSize } from '../../graph/geometry.ts'
import { overlaps, grownBy } from '../../graph/view-window.ts'
import type { Editor } from '../editor-state.ts'
import { boxOf } from './navigate.ts'

/** Adds an empty note in the first free place left of the selected operator, or of the middle of the view. */
export function addNote(editor: Editor): void {
  const { document, selected } = editor.store.getState()
  const view = editor.host.view()
  const [first = ''] = selected
  const { x, y } = boxOf(editor, first)?.at ?? view?.middle() ?? { x: 0, y: 0 }
  // The note is higher than an operator, so it starts above it.
  const at = { x: Math.round(x), y: Math.round(y) - 50 }
  const taken = [
    ...[...document.operators.keys()]
      .flatMap((id) => boxOf(editor, id) ?? [])
      .map((box) => measureBox(box.at)),
    ...readNotes(document).map((note) => measureBox(note, noteSize)),
  ].map((box) => grownBy(box, 10))
  while (taken.some((box) => overlaps(box, measureBox(at, noteSize)))) at.x -= 10
  at.x -= 10
  // With random ids, the notes that two people add can be merged.
  const id = `note_${Math.random().toString(36).slice(2, 8)}`
  editor.change((now) => changeNote(now, id, { text: '', ...at }))
  view?.reveal({ at })
  view?.focus(id)
}
