import { type DagDocument, type Point, readDocument } from '../document.ts'
import { partOf } from '../fragment.ts'
import { objectIn } from '../json.ts'
import { changeDag } from './change-dag.ts'
import { freeId } from './operator-ids.ts'
import { placeOperators } from './place-operators.ts'

export interface Pasting {
  readonly fragment: DagDocument
  /** Where the middle of what is pasted comes to be. Default: a little beside where it was. */
  readonly at?: Point
}

const beside: Point = { x: 40, y: 40 }

/** Takes a copied part in. Ids that are taken get a number; edges between the pasted operators stay. */
export function pasteFragment(document: DagDocument, { fragment, at }: Pasting): DagDocument {
  const ids = new Map<string, string>()
  const taken = new Set(document.operators.keys())
  for (const id of fragment.operators.keys()) {
    const own = freeId(id, (wish) => taken.has(wish))
    taken.add(own)
    ids.set(id, own)
  }
  const part = partOf(fragment, (id) => ids.get(id) ?? null)
  const placed = moved(readDocument({ dag: part }), at)
  const dag = objectIn(placed.data['dag'])
  return changeDag(document, ({ list, relations, details }) => ({
    list: [...list, ...ids.values()],
    relations: { ...relations, ...objectIn(dag['operator_rels']) },
    details: { ...details, ...objectIn(dag['operator_details']) },
  }))
}

function moved(fragment: DagDocument, at: Point | undefined): DagDocument {
  const middle = middleOf([...fragment.operators.values()].flatMap((operator) => operator.at ?? []))
  const by = at === undefined || middle === null ? beside : { x: at.x - middle.x, y: at.y - middle.y }
  return placeOperators(
    fragment,
    new Map(
      [...fragment.operators.values()].flatMap((operator): [string, Point][] => {
        const { at: place } = operator
        return place === null ? [] : [[operator.id, { x: place.x + by.x, y: place.y + by.y }]]
      }),
    ),
  )
}

/** Of the rectangle around all places; null without any. */
export function middleOf(places: readonly Point[]): Point | null {
  const [first] = places
  if (first === undefined) return null
  const box = { left: first.x, right: first.x, top: first.y, bottom: first.y }
  for (const { x, y } of places) {
    box.left = Math.min(box.left, x)
    box.right = Math.max(box.right, x)
    box.top = Math.min(box.top, y)
    box.bottom = Math.max(box.bottom, y)
  }
  return { x: (box.left + box.right) / 2, y: (box.top + box.bottom) / 2 }
}
