import { expect, test } from 'vitest'
import { createEditor } from '../../src/canvas/create-editor.ts'
import { placeForViewing } from '../../src/canvas/layout/lay-out.ts'
import { measureBox, noteSize } from '../../src/graph/geometry.ts'
import { overlaps } from '../../src/graph/view-window.ts'
import { inProcess } from '../document/documents.ts'

const drawn = `dag:
  params: { sticky_notes: { note: { x: 220, y: 600 } } }
  operator_details:
    a: { wait: 1m, coordinate: { x: 0, y: 500 } }
    b: { wait: 1m, coordinate: { x: 0, y: 595 } }
    c: { wait: 1m, coordinate: { x: 0, y: 690 } }
`
const extended = `${drawn}    second: { wait: 1m, depends_on: [first] }
    first: { wait: 1m, depends_on: [a] }
    loop: { wait: 1m, depends_on: [loop] }
`

async function open(content: string) {
  const editor = await createEditor({ content, calls: inProcess(), host: { algorithms: () => new Map() } })
  await placeForViewing(editor)
  return editor
}

test('operators without coordinates get free places below their upstreams, and the same after a reload', async () => {
  const editor = await open(drawn)
  editor.type(extended)
  await editor.session.settled()
  const { document, places } = editor.store.getState()
  expect([places.get('first')?.y, places.get('second')?.y]).toEqual([595, 690])
  const boxes = [...document.operators.values()].map(({ id, at }) => measureBox(at ?? places.get(id)))
  boxes.push(measureBox({ x: 220, y: 600 }, noteSize))
  expect(boxes.filter((a) => boxes.some((b) => a !== b && overlaps(a, b)))).toEqual([])
  expect((await open(extended)).store.getState().places).toEqual(places)
})
