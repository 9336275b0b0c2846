import { createContext } from 'react'
import type { Edge, Point } from '../document/document.ts'
import type { NoteChange } from '../document/notes.ts'

/** One end of an edge that is being drawn. */
export interface PortPlace {
  readonly operator: string
  readonly side: 'in' | 'out'
  readonly index: number
}

/** What somebody edits the graph with. Without one it can be looked at and chosen from only. */
export interface GraphEditing {
  readonly onMove: (ids: ReadonlySet<string>, by: Point) => void
  readonly onConnect: (edge: Edge, replaced: Edge | null) => void
  readonly onDisconnect: (edge: Edge) => void
  /** Opens the search for an operator to put between the two. */
  readonly onInsert: (edge: Edge, screen: Point) => void
  /** Why this edge cannot be drawn; null: it can. */
  readonly whyNot: (edge: Edge) => string | null
  /** An edge was dropped where nothing is. `from` is null for pure order. */
  readonly onDropOnNothing: (from: PortPlace | null, operator: string, place: Point, screen: Point) => void
  readonly onAddAt: (place: Point, screen: Point) => void
  readonly onAddAfter: (from: PortPlace, screen: Point) => void
  readonly onAddNote: () => void
  readonly onPlaceNote: (id: string) => void
  /** Changes of one `burst` that follow each other closely are undone together. */
  readonly onNote: (id: string, change: NoteChange, burst?: string) => void
  readonly onOpen: (id: string) => void
  readonly labels: { readonly remove: string; readonly insert: string; readonly implied: string }
}

export const EditingContext = createContext<GraphEditing | null>(null)
