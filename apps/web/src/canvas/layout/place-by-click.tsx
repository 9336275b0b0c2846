import { useEffect } from 'react'
import { useTranslation } from 'react-i18next'
import type { Point } from '../../document/document.ts'
import { changeNote, readNotes } from '../../document/notes.ts'
import { operatorSize } from '../../graph/graph-data.ts'
import { Button } from '../../ui/button.tsx'
import styles from '../canvas.module.css'
import { useEditor, type Editor } from '../editor-state.ts'
import { boxOf, move } from '../commands/navigate.ts'

/** Puts the note's handle, or the middle of the first selected operator, at this point. */
function place(editor: Editor, { x, y }: Point): void {
  const { placing, selected, document } = editor.store.getState()
  if (placing === 'selection') {
    const from = boxOf(editor, [...selected][0] ?? '')?.at
    if (from !== undefined)
      move(x - from.x - operatorSize.width / 2, y - from.y - operatorSize.height / 2)(editor)
  } else if (placing !== null && readNotes(document).some(({ id }) => id === placing.note))
    editor.change((now) => changeNote(now, placing.note, { x: x - 10, y: y - 15 }))
}

/** Covers the canvas to take one click, so that nothing has to be dragged (WCAG 2.5.7). Any key cancels. */
export function PlaceByClick() {
  const { t } = useTranslation(['canvas', 'common'])
  const editor = useEditor()
  useEffect(() => {
    const cancel = (): void => editor.set({ placing: null })
    window.addEventListener('keydown', cancel, true)
    return () => window.removeEventListener('keydown', cancel, true)
  }, [editor])
  return (
    <div
      className={styles['placing']}
      onClick={({ target, currentTarget, clientX: x, clientY: y }) => {
        const at = editor.host.view()?.toGraph({ x, y })
        if (target === currentTarget && at !== undefined) place(editor, at)
        editor.set({ placing: null })
      }}
    >
      <p role="status">
        {t('placing')}
        <Button onPress={() => editor.set({ placing: null })}>{t('common:action.cancel')}</Button>
      </p>
    </div>
  )
}
