import { useLayoutEffect } from 'react'
import { preferences } from '../../app/preferences.ts'
import { isField } from './clipboard.ts'
import { editorCommands } from './editor-commands.ts'
import type { Editor } from '../editor-state.ts'

const isMac = /Mac|iPhone|iPad/.test(navigator.platform)

/** `Mod+Shift+Z`, as the table of commands writes it. */
export function combinationOf(event: KeyboardEvent): string {
  const { key, ctrlKey, metaKey, altKey, shiftKey } = event
  const isMod = isMac ? metaKey : ctrlKey
  const name = key.length === 1 ? key.toUpperCase() : key
  // What needs Shift to be typed at all (`?`, `+`) is named by itself.
  const isShift = shiftKey && (key.length > 1 || /[A-Z]/i.test(key))
  return [isMod ? 'Mod' : '', altKey ? 'Alt' : '', isShift ? 'Shift' : '', name]
    .filter((part) => part !== '')
    .join('+')
}

const signs: Readonly<Record<string, string>> = {
  Mod: isMac ? '⌘' : 'Ctrl',
  Shift: isMac ? '⇧' : 'Shift',
  Alt: isMac ? '⌥' : 'Alt',
  ArrowUp: '↑',
  ArrowDown: '↓',
  ArrowLeft: '←',
  ArrowRight: '→',
  Escape: 'Esc',
  Delete: 'Del',
}
export const showKeys = (combination: string): readonly string[] =>
  combination === '+' ? ['+'] : combination.split('+').map((key) => signs[key] ?? key)

/** These work in fields too: there is one history for all that is typed and drawn. */
const isForFields = (combination: string): boolean =>
  /^Mod\+(S|K|\.|(Shift\+|Alt\+)?Enter|Z|Shift\+Z|Y)$/.test(combination)

const isCanvas = (target: EventTarget | null): boolean =>
  target === document.body || (target instanceof Element && target.closest('[data-canvas]') !== null)

export function useKeys(editor: Editor): void {
  // Keys count from the moment the canvas can be seen.
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent): void => {
      if (event.defaultPrevented || event.isComposing) return
      const combination = combinationOf(event)
      const command = editorCommands.find(({ keys }) => keys?.includes(combination) === true)
      if (command === undefined || command.isByBrowser === true) return
      const isOpen = document.querySelector('[role=dialog]') !== null
      if (isOpen) return
      if (!isForFields(combination) && isField(event.target)) return
      // Keys without Ctrl mean something else to buttons and lists.
      if (!combination.startsWith('Mod+') && !isCanvas(event.target)) return
      if (combination.length === 1 && !preferences.getState().letterKeys) return
      // Buttons on the canvas keep their own Enter.
      if (
        combination === 'Enter' &&
        event.target instanceof Element &&
        event.target.closest('button') !== null
      )
        return
      event.preventDefault()
      if ((command.whyNot?.(editor.store.getState()) ?? null) === null) command.run(editor)
    }
    window.addEventListener('keydown', press)
    return () => window.removeEventListener('keydown', press)
  }, [editor])
}
