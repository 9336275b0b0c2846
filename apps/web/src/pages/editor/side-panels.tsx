import { PanelLeftClose, Plus, X } from 'lucide-react'
import { useState, useSyncExternalStore, type KeyboardEvent, type Ref } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import { addEntry } from '../../canvas/palette/add-entry.ts'
import { DocumentPanel } from '../../canvas/panels/document-panel.tsx'
import { useEditor, useEditorState, useSelectedOperator, type Shown } from '../../canvas/editor-state.ts'
import { OperatorPanel } from '../../canvas/panels/operator-panel.tsx'
import { Palette } from '../../canvas/palette/palette.tsx'
import { SelectionPanel } from '../../canvas/panels/selection-panel.tsx'
import { IconButton } from '../../ui/button.tsx'
import styles from './editor.module.css'

function onResize(listener: () => void): () => void {
  window.addEventListener('resize', listener)
  return () => window.removeEventListener('resize', listener)
}

/** The palette opens by itself on a wide screen, and for an empty document until its results need the room. */
export function PaletteSide({ shown, hasResults }: { readonly shown: Shown; readonly hasResults: boolean }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const [wish, setWish] = useState<boolean | null>(null)
  const [wasEmpty] = useState(() => editor.store.getState().document.operators.size === 0)
  const hasRoom = useSyncExternalStore(
    onResize,
    () => window.innerWidth >= (wasEmpty && !hasResults && shown !== 'split' ? 1_200 : 1_600),
  )
  const isOpen = wish ?? hasRoom
  const whyNot = useEditorState((state) => state.readOnly ?? (state.fault === null ? null : t('why.broken')))
  return (
    <aside className={styles['side']} aria-label={t('palette.add')} data-closed={!isOpen || undefined}>
      <IconButton
        icon={isOpen ? PanelLeftClose : Plus}
        label={t('palette.title')}
        isOn={isOpen}
        onPress={() => setWish(!isOpen)}
      />
      {isOpen && (
        <Palette algorithms={algorithms} whyNot={whyNot} onAdd={(entry) => addEntry(editor, entry)} />
      )}
    </aside>
  )
}

export interface FormSideProps {
  readonly ref: Ref<HTMLElement>
  /** The name of the DAG, if it has one. */
  readonly name: string | null
  /** The name that its runs and trials have. */
  readonly runName: string | null
  /** On a narrow screen, the form of the whole DAG is shown only on request. */
  readonly isAsked: boolean
  readonly onClose: () => void
}

/** The form of the selection, or of the DAG. */
export function FormSide({ ref, name, runName, isAsked, onClose }: FormSideProps) {
  const { t } = useTranslation('editor')
  const count = useEditorState((state) => state.selected.size)
  const operator = useSelectedOperator()
  return (
    <aside
      ref={ref}
      className={styles['form']}
      aria-label={t('panel.form')}
      data-open={count > 0 || isAsked || undefined}
      onKeyDown={leaveForm}
    >
      {(count > 0 || isAsked) && (
        <div className={styles['close']}>
          <IconButton icon={X} label={t('panel.close')} onPress={onClose} />
        </div>
      )}
      {operator !== undefined ? (
        <OperatorPanel key={operator.id} dag={runName} operator={operator} />
      ) : count > 1 ? (
        <SelectionPanel count={count} />
      ) : (
        <DocumentPanel name={name} />
      )}
    </aside>
  )
}

export function focusForm(form: HTMLElement | null): void {
  // The form of what was just chosen is drawn first.
  requestAnimationFrame(() => {
    const find = (fields: string) => form?.querySelector<HTMLElement>(`${fields}:not(:disabled)`) ?? null
    const field =
      find('[aria-invalid=true]') ??
      find('[data-needs-value]') ??
      find('[role=tabpanel] :is(input, select, textarea, [contenteditable=true])') ??
      find('section :is(input, select, textarea, button)')
    field?.closest('details')?.setAttribute('open', '')
    field?.focus()
  })
}

/** Escape leads back to the operator on the canvas. */
function leaveForm(event: KeyboardEvent): void {
  if (event.key !== 'Escape' || event.defaultPrevented) return
  const canvas =
    document.querySelector<HTMLElement>('.react-flow__node.selected') ??
    document.querySelector('[data-canvas]')
  if (canvas instanceof HTMLElement) canvas.focus()
}
