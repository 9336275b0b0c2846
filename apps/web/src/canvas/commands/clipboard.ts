import { useEffect } from 'react'
import { addedOperators, disconnect, pasteFragment, removeOperators } from '../../document/commands/index.ts'
import type { DagDocument, Point } from '../../document/document.ts'
import { copyFragment } from '../../document/fragment.ts'
import type { Editor } from '../editor-state.ts'
import { moveClear } from '../layout/make-room.ts'
import { fragmentIn } from '../yaml/text-work.ts'

/** What was copied last in this tab: menus cannot read the clipboard of the browser. */
let remembered = ''

export function removeSelected({ store, change, set }: Editor): void {
  const { selected, edge } = store.getState()
  if (selected.size > 0) change((document) => removeOperators(document, selected))
  else if (edge !== null) change((document) => disconnect(document, [edge]))
  set({ selected: new Set(), edge: null })
}

/** By the browser's own event, which works on plain HTTP too. */
export function copySelected({ store }: Editor): void {
  const { document: own, selected } = store.getState()
  remembered = copyFragment(own, selected)
  const put = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', remembered)
    event.preventDefault()
    event.stopImmediatePropagation()
  }
  window.addEventListener('copy', put, { capture: true, once: true })
  document.execCommand('copy')
  window.removeEventListener('copy', put, { capture: true })
}

export const pasteCopied = (editor: Editor): void => void pasteText(editor, remembered)

export function duplicateSelected(editor: Editor): void {
  const { document: own, selected } = editor.store.getState()
  const fragment = fragmentIn(copyFragment(own, selected))
  if (fragment !== null) paste(editor, fragment, undefined)
}

function paste(editor: Editor, fragment: DagDocument, at: Point | undefined): void {
  const before = editor.store.getState().document
  editor.change((document) => moveClear(document, pasteFragment(document, { fragment, ...(at && { at }) })))
  const { document: after } = editor.store.getState()
  const added = addedOperators(before, after)
  editor.select(added)
  const [first] = added
  if (first !== undefined) editor.host.view()?.focus(first)
}

/** A whole document pasted onto an empty canvas is opened as it is. False: the text is none. */
function pasteText(editor: Editor, text: string, at?: Point): boolean {
  const fragment = fragmentIn(text)
  if (fragment === null) return false
  if (editor.store.getState().document.operators.size === 0) editor.type(text)
  else paste(editor, fragment, at)
  return true
}

export const isField = (target: EventTarget | null): boolean =>
  target instanceof Element && target.closest('input, textarea, select, [contenteditable=true]') !== null

/** Copy, cut and paste as everywhere else, unless a field or marked text has them. */
export function useClipboard(editor: Editor, pointer: () => Point | undefined): void {
  useEffect(() => {
    const isOurs = ({ target }: Event): boolean =>
      !isField(target) && document.querySelector('[role=dialog]') === null
    const copy = (event: ClipboardEvent): void => {
      const { document: own, selected, readOnly, fault } = editor.store.getState()
      if (!isOurs(event) || selected.size === 0 || window.getSelection()?.isCollapsed === false) return
      remembered = copyFragment(own, selected)
      event.clipboardData?.setData('text/plain', remembered)
      event.preventDefault()
      if (event.type === 'cut' && readOnly === null && fault === null) removeSelected(editor)
    }
    const put = (event: ClipboardEvent): void => {
      const { readOnly, fault } = editor.store.getState()
      if (!isOurs(event) || readOnly !== null || fault !== null) return
      if (pasteText(editor, event.clipboardData?.getData('text/plain') ?? '', pointer()))
        event.preventDefault()
    }
    window.addEventListener('copy', copy)
    window.addEventListener('cut', copy)
    window.addEventListener('paste', put)
    return () => {
      window.removeEventListener('copy', copy)
      window.removeEventListener('cut', copy)
      window.removeEventListener('paste', put)
    }
  }, [editor, pointer])
}
