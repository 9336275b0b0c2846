import { useTranslation } from 'react-i18next'
import type { GraphView } from '../graph/graph-view.ts'
import { AddPopup } from './palette/add-popup.tsx'
import { Canvas } from './canvas.tsx'
import { ConnectPopup } from './commands/connect-popup.tsx'
import { useEditor, useEditorState, type Shown } from './editor-state.ts'
import styles from './editor-views.module.css'
import { FindPopup } from './commands/find-popup.tsx'
import { KeysDialog } from './commands/keys-dialog.tsx'
import { OperatorList } from './panels/operator-list.tsx'
import { YamlPanel } from './yaml/yaml-panel.tsx'

export interface EditorViewsProps {
  readonly shown: Shown
  readonly onReady: (view: GraphView) => void
}

/** One document, seen as a graph, as text, as both, or as a list. */
export function EditorViews({ shown, onReady }: EditorViewsProps) {
  const { t } = useTranslation('editor')
  const fault = useEditorState((state) => state.fault)
  const alert = fault !== null && (
    <p className={styles['fault']} role="alert">
      {t('text.broken', fault)}
    </p>
  )
  return (
    <div className={styles['views']}>
      {(shown === 'canvas' || shown === 'split') && (
        <div className={styles['view']}>
          {alert}
          <Canvas onReady={onReady} />
        </div>
      )}
      {shown === 'list' && <OperatorList />}
      {(shown === 'text' || shown === 'split') && (
        <div className={styles['view']}>
          {shown === 'text' && alert}
          <YamlPanel />
        </div>
      )}
      <Popups />
    </div>
  )
}

function Popups() {
  const editor = useEditor()
  const popup = useEditorState((state) => state.popup)
  const close = (): void => editor.set({ popup: null })
  switch (popup?.kind) {
    case 'add':
      return <AddPopup popup={popup} />
    case 'connect':
      return <ConnectPopup popup={popup} />
    case 'actions':
      return <FindPopup screen={popup.screen} />
    case 'find':
      return <FindPopup screen={null} />
    case 'keys':
      return <KeysDialog onClose={close} />
    case undefined:
      return null
  }
}
