/** Places operators that have no coordinates. The editor and the run's page share this, so they show the same picture. */
import type { DagDocument, Point } from '../../document/document.ts'
import { readNotes } from '../../document/notes.ts'
import { measureBox } from '../../graph/geometry.ts'
import { operatorSize } from '../../graph/graph-data.ts'
import { grownBy, overlaps, type Rect } from '../../graph/view-window.ts'
import type { Places } from '../../workers/layout-client.ts'
import { measureNote } from './note-places.ts'

export const rowStep = 95
export const columnStep = operatorSize.width + 30
const cellSize = 300

/** The room that operators and notes leave. A grid keeps searches fast among thousands of operators. */
export class FreeSpace {
  readonly #cells = new Map<string, Rect[]>()
  /** The last answer to each wish, where the next search for it resumes. */
  readonly #answers = new Map<string, Point>()

  constructor(document: DagDocument, shownAt?: Places) {
    for (const note of readNotes(document)) this.#occupy(measureNote(note))
    for (const { id, at } of document.operators.values()) {
      const place = at ?? shownAt?.get(id)
      if (place !== undefined) this.#occupy(measureBox(place))
    }
  }

  /** Takes the wished place, or else the first free one on its right. */
  claim(wish: Point): Point {
    const key = `${wish.x} ${wish.y}`
    let at = this.#answers.get(key) ?? wish
    while (!this.isFree(at)) at = { x: at.x + columnStep, y: at.y }
    this.#answers.set(key, at)
    this.#occupy(measureBox(at))
    return at
  }

  isFree(at: Point): boolean {
    const box = grownBy(measureBox(at), 10)
    return !listCells(box).some((cell) => this.#cells.get(cell)?.some((other) => overlaps(box, other)))
  }

  #occupy(box: Rect): void {
    for (const cell of listCells(box)) append(this.#cells, cell, box)
  }
}

function listCells({ left, top, right, bottom }: Rect): string[] {
  // Adding to a huge coordinate does not change it, so a search there would never end.
  if (![left, top].every(Number.isSafeInteger)) return []
  const cells: string[] = []
  for (let x = Math.floor(left / cellSize); x * cellSize < right; x += 1)
    for (let y = Math.floor(top / cellSize); y * cellSize < bottom; y += 1) cells.push(`${x} ${y}`)
  return cells
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key) ?? []
  list.push(item)
  lists.set(key, list)
}

/** A DAG that mostly lacks coordinates starts from a layout of the whole graph. */
export const needsLayout = ({ operators }: DagDocument): boolean =>
  [...operators.values()].filter(({ at }) => at === null).length > operators.size / 2

/** Moves the places of a layout off the operators and notes that have coordinates. */
export function fitLayout(document: DagDocument, laid: Places): Places {
  const missing = [...laid].filter(([id]) => document.operators.get(id)?.at === null)
  // Without any coordinates, the author has placed the notes around this same layout.
  if (missing.length === document.operators.size) return laid
  const space = new FreeSpace(document)
  return new Map(missing.map(([id, at]) => [id, space.claim(at)]))
}

export const findTopmost = (points: readonly Point[]): Point | undefined =>
  points.toSorted((a, b) => a.y - b.y)[0]

/** Adds the places that `known` lacks: below the operator's upstreams, or else in the top row. */
export function placeMissing(document: DagDocument, known: Places): Places {
  const { operators, edges } = document
  const missing = [...operators.values()].filter(({ id, at }) => at === null && !known.has(id))
  if (missing.length === 0) return known
  const places = new Map(known)
  const locate = (ids: readonly string[]): Point[] =>
    ids.flatMap((id) => operators.get(id)?.at ?? places.get(id) ?? [])
  const upstreams = new Map<string, string[]>()
  for (const { source, target } of edges) append(upstreams, target, source)
  const top = findTopmost(locate([...operators.keys()])) ?? { x: 0, y: 0 }
  const space = new FreeSpace(document, known)
  const stack = missing.map(({ id }) => id).toReversed()
  const unvisited = new Set(stack)
  for (let id = stack.pop(); id !== undefined; id = stack.pop()) {
    const sources = upstreams.get(id) ?? []
    if (unvisited.delete(id)) stack.push(id, ...sources.filter((source) => unvisited.has(source)))
    else if (!places.has(id)) {
      const [lowest] = locate(sources).toSorted((a, b) => b.y - a.y)
      places.set(id, space.claim(lowest === undefined ? top : { x: lowest.x, y: lowest.y + rowStep }))
    }
  }
  return places
}
