import { Link } from '@tanstack/react-router'
import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditorState } from '../../canvas/editor-state.ts'
import { problemText } from '../../text/server-text.ts'
import type { TrialStarter } from '../../trial/use-start-trial.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import styles from './editor.module.css'
import type { Saved } from './saved.ts'
import type { Opening, Publishing } from './use-publishing.ts'
import type { TabLockState } from './use-tab-lock.ts'

export interface NoticesProps extends Pick<Opening, 'draft' | 'opened' | 'isPinned'> {
  readonly publishing: Publishing
  readonly starter: TrialStarter
  /** What was restored still differs from what was opened. */
  readonly isDraft: boolean
  readonly lock: TabLockState
  readonly onCompare: () => void
}

/** What the user has to know about the document before going on. */
export function Notices({
  draft,
  opened,
  isPinned,
  publishing,
  starter,
  isDraft,
  lock,
  onCompare,
}: NoticesProps) {
  const { t } = useTranslation('editor')
  const { t: common } = useTranslation()
  const [isRead, setRead] = useState(false)
  const [isDiscarding, setDiscarding] = useState(false)
  const [isSourceRead, setSourceRead] = useState(false)
  const { saved, published, base, candidate, warnings } = publishing
  const failure = useEditorState((state) => state.failure)
  const isRewritten = useEditorState((state) => state.isRewritten)
  const compare = published !== null && <Button onPress={onCompare}>{t('compare.action')}</Button>
  return (
    <>
      {!lock.isOurs && (
        <Notice tone="warn">
          {t('tab.reads')}
          <Button onPress={lock.takeOver}>{t('tab.takeOver')}</Button>
        </Notice>
      )}
      {opened.archived && <Notice tone="warn">{t('publish.archived')}</Notice>}
      {opened.source_file !== undefined && !isSourceRead && (
        <Notice onClose={() => setSourceRead(true)}>
          <SourceNote dag={opened} />
        </Notice>
      )}
      {isPinned && published !== null && published.version !== opened.version && (
        <Notice>
          {t(opened.version < 0 ? 'draft.pinnedRun' : 'draft.pinned', {
            version: opened.version,
            published: published.version,
          })}
          {compare}
          <Link to="/dags/$dag" params={{ dag: published.id ?? '' }}>
            {t('draft.openPublished')}
          </Link>
        </Notice>
      )}
      {draft !== null && isDraft && !isRead && lock.isOurs && saved === opened && (
        <Notice onClose={() => setRead(true)}>
          <span>
            {t('draft.restored')} <When at={draft.at} />
          </span>
          {compare}
          <Button onPress={() => setDiscarding(true)}>{common('action.discard')}</Button>
        </Notice>
      )}
      {published !== null && published.version !== base.version && candidate === null && (
        <Notice tone="warn">
          {t('draft.newer', { version: published.version })}
          {compare}
        </Notice>
      )}
      {isDiscarding && !isRead && (
        <Dialog
          title={t('draft.discard')}
          onClose={() => setDiscarding(false)}
          confirm={{
            children: common('action.discard'),
            look: 'danger',
            onPress() {
              publishing.discard()
              setRead(true)
            },
          }}
        >
          <p>{t('draft.discardMore')}</p>
        </Dialog>
      )}
      {warnings.length > 0 && (
        <Notice tone="warn" onClose={publishing.close}>
          <span>
            <strong>{t('publish.warnings')}</strong> {warnings.map(problemText).join(' · ')}
          </span>
        </Notice>
      )}
      {starter.obstacle !== null && (
        <Notice tone="bad" onClose={starter.dismiss}>
          <span>
            <strong>{t('trial.not')}</strong> {starter.obstacle}
          </span>
        </Notice>
      )}
      {failure !== null && (
        <Notice tone="bad">
          {t('text.failure')} {failure}
        </Notice>
      )}
      {isRewritten && <Notice tone="warn">{t('text.rewritten')}</Notice>}
      {starter.question === null && starter.error !== null && (
        <Notice onClose={starter.dismiss} tone="idle">
          <Fault error={starter.error} />
        </Notice>
      )}
    </>
  )
}

export function SourceNote({ dag: { source_file: file, project } }: { readonly dag: Saved }) {
  const { t } = useTranslation('editor')
  return (
    <span>
      {project === undefined ? t('publish.fromFile', { file }) : t('publish.fromProject', { file, project })}
    </span>
  )
}

interface NoticeProps {
  readonly tone?: 'idle' | 'warn' | 'bad'
  readonly onClose?: () => void
  readonly children: ReactNode
}

function Notice({ tone, onClose, children }: NoticeProps) {
  const { t } = useTranslation()
  return (
    <div className={styles['notice']} role={tone === 'bad' ? 'alert' : 'status'} data-tone={tone}>
      {children}
      {onClose !== undefined && (
        <Button look="quiet" onPress={onClose}>
          {t('action.close')}
        </Button>
      )}
    </div>
  )
}
