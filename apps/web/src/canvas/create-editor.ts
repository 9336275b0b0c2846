import { createStore } from 'zustand'
import { DocumentSession, type SessionState } from '../document/session.ts'
import type { Draft } from '../document/draft.ts'
import type { TextCalls } from '../document/text-service.ts'
import { problemText } from '../text/server-text.ts'
import type { Editor, EditorHost, EditorState } from './editor-state.ts'

export interface NewEditor {
  /** A text, or what was left of earlier work with its history. */
  readonly content: string | Draft
  readonly calls: TextCalls
  readonly host: EditorHost
}

const shownOf = ({ document, text, isBehind, fault, history, failure, isRewritten }: SessionState) => ({
  document,
  text: isBehind ? null : text,
  typedText: text,
  fault: fault === null ? null : { line: fault.line ?? 1, message: problemText(fault) },
  canUndo: history.done.length > 0 || fault !== null,
  canRedo: history.undone.length > 0,
  failure,
  isRewritten,
})

/** The open document as canvas, form, list and text share it, with what is chosen in it. */
export async function createEditor({ content, calls, host }: NewEditor): Promise<Editor> {
  const session = new DocumentSession(calls)
  await session.learn(host.algorithms())
  await (typeof content === 'string' ? session.open(content) : session.restore(content))
  const store = createStore<EditorState>(() => ({
    ...shownOf(session.getState()),
    selected: new Set(),
    edge: null,
    isFocusOn: false,
    places: new Map(),
    popup: null,
    placing: null,
    goTo: null,
    readOnly: null,
    mayEdit: true,
    problems: [],
    unreadFields: [],
    fallbackName: null,
    isStartingTrial: false,
    runningTrial: null,
  }))
  session.subscribe(() => {
    const shown = shownOf(session.getState())
    const { selected, edge } = store.getState()
    const { operators, edges } = shown.document
    const left = [...selected].filter((id) => operators.has(id))
    store.setState({
      ...shown,
      ...(left.length === selected.size ? {} : { selected: new Set(left) }),
      ...(edge === null || edges.includes(edge) ? {} : { edge: null }),
    })
  })
  const isReadOnly = (): boolean => store.getState().readOnly !== null
  return {
    store,
    host,
    session,
    check: async () => (await calls.check()).map((problem) => ({ suggestion: null, ...problem })),
    change(command, burst) {
      if (!isReadOnly()) session.run(burst ?? 'change', command, burst ?? null)
    },
    type(text) {
      if (isReadOnly()) return
      // What the canvas changed last is written first.
      if (!session.type(text)) void session.settled().then(() => session.type(text))
    },
    undo() {
      if (!isReadOnly()) session.undo()
    },
    redo() {
      if (!isReadOnly()) session.redo()
    },
    select: (ids) => store.setState({ selected: new Set(ids) }),
    set: (part) => store.setState(part),
  }
}
