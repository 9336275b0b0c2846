import type { DagDocument, Point } from '../../document/document.ts'
import { changeNote, readNotes, type CanvasNote } from '../../document/notes.ts'
import { measureBox, noteSize } from '../../graph/geometry.ts'
import { grownBy, overlaps, type Rect } from '../../graph/view-window.ts'

const lettersPerLine = 22
const lineHeight = 20
const frameHeight = 44

/** Estimates the height from the text, because notes are not drawn in every view. Chinese letters are twice as wide. */
export function measureNote(note: CanvasNote): Rect {
  const lines = note.text
    .replaceAll(/[\u2e80-\uffff]/g, '..')
    .split('\n')
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / lettersPerLine)), 0)
  return measureBox(note, {
    ...noteSize,
    height: Math.max(noteSize.height, frameHeight + lines * lineHeight),
  })
}

/** Moves each note that covers an operator to the first free place on its left. */
export function uncoverOperators(document: DagDocument, shownAt: ReadonlyMap<string, Point>): DagDocument {
  const operators = [...document.operators.values()]
    .flatMap(({ id, at }) => at ?? shownAt.get(id) ?? [])
    .map((at) => measureBox(at))
  let changed = document
  for (const note of readNotes(document)) {
    if (!touches(note, operators)) continue
    const others = readNotes(changed).filter(({ id }) => id !== note.id)
    const taken = [...operators, ...others.map(measureNote)]
    let { x } = note
    while (touches({ ...note, x }, taken)) x -= 10
    changed = changeNote(changed, note.id, { x })
  }
  return changed
}

function touches(note: CanvasNote, boxes: readonly Rect[]): boolean {
  const own = grownBy(measureNote(note), 10)
  return boxes.some((box) => overlaps(box, own))
}
