import { useReactFlow, ViewportPortal } from '@xyflow/react'
import { GripHorizontal, Move, X } from 'lucide-react'
import { useContext, useRef, useState, type KeyboardEvent, type PointerEvent } from 'react'
import { useTranslation } from 'react-i18next'
import type { Point } from '../document/document.ts'
import type { CanvasNote } from '../document/notes.ts'
import { EditingContext } from './editing.ts'
import { noteSize, toCanvas, toDocument } from './geometry.ts'
import styles from './sticky-note.module.css'
import { useTargetStyle } from './use-target-style.ts'

const arrows: Readonly<Record<string, Point>> = {
  ArrowLeft: { x: -10, y: 0 },
  ArrowRight: { x: 10, y: 0 },
  ArrowUp: { x: 0, y: -10 },
  ArrowDown: { x: 0, y: 10 },
}

export function StickyNote({ note }: { readonly note: CanvasNote }) {
  const { t } = useTranslation('canvas')
  const editing = useContext(EditingContext)
  const flow = useReactFlow()
  const target = useTargetStyle()
  const grip = useRef<HTMLButtonElement>(null)
  const [drag, setDrag] = useState<{ readonly from: Point; readonly at: Point } | null>(null)
  const { x, y } = toCanvas(drag?.at ?? note)
  const locate = ({ clientX, clientY }: PointerEvent): Point =>
    toDocument(flow.screenToFlowPosition({ x: clientX, y: clientY }))
  const remove = (): void => {
    grip.current?.closest<HTMLElement>('[data-canvas]')?.focus()
    editing?.onNote(note.id, null)
  }
  const press = (event: KeyboardEvent): void => {
    const by = arrows[event.key]
    if (by !== undefined) editing?.onNote(note.id, { x: note.x + by.x, y: note.y + by.y }, 'move')
    else if (event.key === 'Delete' || event.key === 'Backspace') remove()
    else return
    // Otherwise the key would also act on the selected operators.
    event.preventDefault()
  }
  return (
    <ViewportPortal>
      <div
        role="note"
        className={`${styles['note']} nopan nodrag`}
        style={{ transform: `translate(${x}px, ${y}px)`, width: noteSize.width }}
        onContextMenu={(event) => event.stopPropagation()}
      >
        {editing === null ? (
          <p>{note.text}</p>
        ) : (
          <>
            <div className={styles['tools']} onKeyDown={press}>
              <button
                ref={grip}
                type="button"
                style={target}
                aria-label={t('note.move')}
                title={t('note.move')}
                onPointerDown={(event) => {
                  event.currentTarget.setPointerCapture(event.pointerId)
                  setDrag({ from: locate(event), at: note })
                }}
                onPointerMove={(event) => {
                  if (drag === null) return
                  const [from, to] = [drag.from, locate(event)]
                  setDrag({ from, at: { x: note.x + to.x - from.x, y: note.y + to.y - from.y } })
                }}
                onLostPointerCapture={() => {
                  if (drag !== null && (drag.at.x !== note.x || drag.at.y !== note.y))
                    editing.onNote(note.id, drag.at)
                  setDrag(null)
                }}
              >
                <GripHorizontal size={15} aria-hidden />
              </button>
              <button
                type="button"
                style={target}
                aria-label={t('note.place')}
                title={t('note.place')}
                onClick={() => editing.onPlaceNote(note.id)}
              >
                <Move size={14} aria-hidden />
              </button>
              <button
                type="button"
                style={target}
                aria-label={t('note.remove')}
                title={t('note.remove')}
                onClick={remove}
              >
                <X size={14} aria-hidden />
              </button>
            </div>
            <textarea
              data-id={note.id}
              aria-label={t('note.label')}
              placeholder={t('note.empty')}
              value={note.text}
              onChange={(event) => editing.onNote(note.id, { text: event.target.value }, 'text')}
              onKeyDown={({ key, nativeEvent }) =>
                key === 'Escape' && !nativeEvent.isComposing && grip.current?.focus()
              }
            />
          </>
        )}
      </div>
    </ViewportPortal>
  )
}
