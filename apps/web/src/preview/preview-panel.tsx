import { Play, RefreshCw, SlidersHorizontal } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../api/session.ts'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { toPaletteWords } from '../text/palette-words.ts'
import { Button, IconButton } from '../ui/button.tsx'
import { PortTables } from './port-tables.tsx'
import { previewStoreOf, usePreviewState, type OperatorPreview } from './preview-state.ts'
import { PreviewValues } from './preview-values.tsx'
import styles from './preview.module.css'
import { useSkippedText, useUncheckedText } from './reason-text.ts'
import { currentPreview } from './same-work.ts'

/** The columns and sample rows at the ports of an operator, or why there are none. */
export function PreviewPanel({ operator }: { readonly operator: string | null }) {
  const { t } = useTranslation('preview')
  const document = useEditorState((state) => state.document)
  const previewed = usePreviewState((state) => state.previewed)
  const status = usePreviewState((state) => state.status)
  const uncheckedText = useUncheckedText()
  const view = operator === null ? undefined : currentPreview(previewed, document, operator)
  const notes = [
    status.kind === 'pending' && t('pending'),
    status.kind === 'unchecked' && uncheckedText(status),
    operator === null && t('choose'),
  ].filter(Boolean)
  return (
    <section className={styles['panel']} aria-label={t('title')} aria-busy={status.kind === 'pending'}>
      {operator === null ? (
        <div className={styles['bar']}>
          <span className="hint">{notes.join(' · ')}</span>
          <Actions />
        </div>
      ) : (
        <PortTables key={operator} operator={operator} actions={<Actions />}>
          {view === undefined ? <p className="hint">{notes.join(' · ')}</p> : <Outcome view={view} />}
        </PortTables>
      )}
    </section>
  )
}

function Outcome({ view: { state, reason } }: { readonly view: OperatorPreview['view'] }) {
  const { t } = useTranslation('preview')
  const skippedText = useSkippedText()
  if (reason === null) return null
  return (
    <p className={styles['outcome']} data-tone={state === 'failed' ? 'bad' : 'idle'}>
      <strong>{t(state === 'failed' ? 'failed' : 'notPreviewed')}</strong>{' '}
      {state === 'failed' ? toPaletteWords(reason.message) : skippedText(reason)}
    </p>
  )
}

function Actions() {
  const { t } = useTranslation('preview')
  const store = previewStoreOf(useEditor())
  const status = usePreviewState((state) => state.status)
  const hasParameters = usePreviewState((state) => state.declared.length > 0)
  const hasCode = usePreviewState((state) => state.hasCode)
  const [isAskingValues, setAskingValues] = useState(false)
  const isInvalid = status.kind === 'empty' || (status.kind === 'unchecked' && status.code === 'invalid')
  const whyNot = useWhyNot('editor') ?? (status.kind === 'pending' ? t('pending') : null)
  const ask = (runsCode: boolean): void => store.setState({ request: { runsCode } })
  return (
    <div className={styles['actions']}>
      {hasCode && (
        <Button icon={Play} whyNot={whyNot ?? (isInvalid ? t('fixFirst') : null)} onPress={() => ask(true)}>
          {t('withCode')}
        </Button>
      )}
      {hasParameters && (
        <IconButton icon={SlidersHorizontal} label={t('values')} onPress={() => setAskingValues(true)} />
      )}
      <IconButton icon={RefreshCw} label={t('again')} whyNot={whyNot} onPress={() => ask(false)} />
      {isAskingValues && <PreviewValues onClose={() => setAskingValues(false)} />}
    </div>
  )
}
