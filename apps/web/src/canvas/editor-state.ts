import type { ProblemView } from '@celeriac/contracts/http'
import { createContext, useContext } from 'react'
import { useStore, type StoreApi } from 'zustand'
import type { Algorithms } from '../api/algorithms.ts'
import type { DagDocument, Edge, Operator, Point } from '../document/document.ts'
import type { DocumentSession } from '../document/session.ts'
import type { GraphView } from '../graph/graph-view.ts'
import type { PortPlace } from '../graph/port.tsx'
import type { PaletteEntry } from './palette/palette-entries.ts'

/** What has been opened over the canvas. */
export type Popup =
  | {
      readonly kind: 'add'
      readonly screen: Point | null
      /** In the graph; null: below the selected operator. */
      readonly at: Point | null
      /** The new operator is wired to this port… */
      readonly from?: PortPlace
      /** …or runs after this one… */
      readonly after?: string
      /** …or comes between the ends of this edge. */
      readonly into?: Edge
    }
  | { readonly kind: 'connect'; readonly screen: Point | null; readonly end: PortPlace | null }
  /** What can be done with what is selected. */
  | { readonly kind: 'actions'; readonly screen: Point }
  | { readonly kind: 'find' | 'keys' }

export type Shown = 'canvas' | 'split' | 'text' | 'list'

/** The part of the document that a trial runs: all of it, one operator, or one operator and everything upstream. */
export type TrialScope =
  | { readonly kind: 'all' }
  | { readonly kind: 'only' | 'to'; readonly operator: string }

/** A field whose text could not be read, so the document still has the earlier value. */
export interface UnreadField {
  /** The name of its `DraftForm`. */
  readonly form: string
  readonly operator: string | undefined
  readonly message: string
}

export interface EditorState {
  readonly document: DagDocument
  /** Null while it is behind the document, or the document behind it. */
  readonly text: string | null
  /** As it stands in the text editor. */
  readonly typedText: string
  /** The text is no YAML: the canvas shows the last good state and takes no edits. */
  readonly fault: { readonly line: number; readonly message: string } | null
  readonly canUndo: boolean
  readonly canRedo: boolean
  readonly selected: ReadonlySet<string>
  readonly edge: Edge | null
  /** Fades what is neither before nor after the selected operators. */
  readonly isFocusOn: boolean
  /** Of a layout, for operators that the document gives no place. */
  readonly places: ReadonlyMap<string, Point>
  readonly popup: Popup | null
  /** The next click on the canvas moves this note, or the selected operators. */
  readonly placing: { readonly note: string } | 'selection' | null
  /** Where the text editor is to go: a place of the text, once for each such object. */
  readonly goTo: { readonly offset: number } | null
  /** Why nothing can be changed, in words; null: it can. */
  readonly readOnly: string | null
  /** False if the server would refuse this person's changes. The controls for them are then hidden. */
  readonly mayEdit: boolean
  readonly problems: readonly ProblemView[]
  readonly unreadFields: readonly UnreadField[]
  /** What writes the text broke down: nothing more can be changed. */
  readonly failure: string | null
  /** The last step was written anew as a whole, without its comments. */
  readonly isRewritten: boolean
  /** The name to use while the document has none: that of its DAG, or a made-up one for trials. */
  readonly fallbackName: string | null
  readonly isStartingTrial: boolean
  /** The id of the trial run that has not ended yet. */
  readonly runningTrial: string | null
}

/** What the page of the editor does for its commands. */
export interface EditorHost {
  readonly algorithms: () => Algorithms
  /** In the language of the page. */
  readonly nameOf: (entry: PaletteEntry) => string
  readonly view: () => GraphView | null
  /** Opens the dialog. Nothing is published without it. */
  readonly publish: () => void
  readonly startTrial: (scope: TrialScope) => void
  readonly cancelTrial: () => void
  readonly show: (shown: Shown) => void
  readonly openForm: () => void
  readonly download: () => void
  readonly openFile: () => void
  readonly showVersions: () => void
}

export interface Editor {
  readonly store: StoreApi<EditorState>
  readonly host: EditorHost
  readonly session: DocumentSession
  /** Problems that can be told without the server. */
  readonly check: () => Promise<readonly ProblemView[]>
  /**
   * A step of the history. Steps of one burst that follow each other closely are one: the typing in a field, arrow keys.
   */
  readonly change: (command: (document: DagDocument) => DagDocument, burst?: string) => void
  readonly type: (text: string) => void
  readonly undo: () => void
  readonly redo: () => void
  readonly select: (ids: Iterable<string>) => void
  readonly set: (part: Partial<EditorState>) => void
}

export const EditorContext = createContext<Editor | null>(null)

export function useEditor(): Editor {
  const editor = useContext(EditorContext)
  if (editor === null) throw new Error('no editor around this component')
  return editor
}

export const useEditorState = <T>(choose: (state: EditorState) => T): T => useStore(useEditor().store, choose)

/** Undefined unless exactly one operator is selected. */
export const useSelectedOperator = (): Operator | undefined =>
  useEditorState(({ selected, document }) =>
    selected.size === 1 ? document.operators.get([...selected][0] ?? '') : undefined,
  )

/** The body of a request that checks this text. Without a name, the server would refuse a document with a schedule. */
export function documentBodyOf({ store }: Editor, source: string) {
  const { document, fallbackName: name } = store.getState()
  return document.name !== null || name === null ? source : { source, name }
}
