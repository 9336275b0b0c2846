/** Notes are stored with the view of the canvas, which servers keep as it is and no operator reads. */
import { withData } from './commands/change-dag.ts'
import type { DagDocument, Point } from './document.ts'
import { isObject, numberIn, objectIn, textIn, withKey } from './json.ts'

export interface CanvasNote extends Point {
  readonly id: string
  readonly text: string
}

const readCanvas = ({ data }: DagDocument) =>
  isObject(data['params']) ? data['params'] : objectIn(objectIn(data['dag'])['params'])

export const readNotes = (document: DagDocument): CanvasNote[] =>
  Object.entries(objectIn(readCanvas(document)['sticky_notes'])).map(([id, note]) => {
    const { text, x, y } = objectIn(note)
    return { id, text: textIn(text) ?? textIn(note) ?? '', x: numberIn(x) ?? 0, y: numberIn(y) ?? 0 }
  })

/** Null deletes the note. */
export type NoteChange = Partial<Omit<CanvasNote, 'id'>> | null

export function changeNote(document: DagDocument, id: string, change: NoteChange): DagDocument {
  const { data } = document
  const old = objectIn(readCanvas(document)['sticky_notes'])
  const written = old[id]
  const note = typeof written === 'string' ? { text: written } : objectIn(written)
  const notes = withKey(old, id, change === null ? undefined : { ...note, ...change })
  const canvas = withKey(
    readCanvas(document),
    'sticky_notes',
    Object.keys(notes).length > 0 ? notes : undefined,
  )
  const params = Object.keys(canvas).length > 0 ? canvas : undefined
  if (isObject(data['params'])) return withData(document, withKey(data, 'params', params))
  return withData(document, withKey(data, 'dag', withKey(objectIn(data['dag']), 'params', params)))
}
