import { expect, test } from 'vitest'
import { uncoverOperators } from '../../src/canvas/layout/note-places.ts'
import { readDocument } from '../../src/document/document.ts'
import { readNotes } from '../../src/document/notes.ts'
import { measureBox, noteSize } from '../../src/graph/geometry.ts'
import { overlaps } from '../../src/graph/view-window.ts'

const at = { x: 0, y: 300 }
const uncover = (notes) => {
  const dag = { operator_details: { one: { wait: '1m', coordinate: at } }, params: { sticky_notes: notes } }
  return readNotes(uncoverOperators(readDocument({ dag }), new Map()))
}

test('notes move off operators and not onto each other, and the other notes stay', () => {
  const free = { x: -200, y: 300 }
  const notes = uncover({ first: at, second: at, free })
  const boxes = [measureBox(at), ...notes.map((note) => measureBox(note, noteSize))]
  expect(boxes.filter((a) => boxes.some((b) => a !== b && overlaps(a, b)))).toEqual([])
  expect(notes[2]).toMatchObject(free)
})

test.each(['line\n'.repeat(15), '字'.repeat(200)])(
  'a long note moves off an operator below it (%#)',
  (text) => {
    const [note] = uncover({ long: { x: 0, y: 0, text } })
    expect(measureBox(note, noteSize).right).toBeLessThan(0)
  },
)
