import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages, useRead } from '../../api/queries.ts'
import { Tag } from '../../ui/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { DocumentComparison } from '../../compare/document-comparison.tsx'
import { Publications } from '../../compare/publications.tsx'
import styles from './editor.module.css'

export interface VersionsDialogProps {
  readonly dag: string
  readonly text: string
  /** Chosen when it opens. Other versions are older publications, or drafts of trials. */
  readonly published: number
  readonly onOpen: (text: string) => void
  readonly onClose: () => void
}

/** All versions of a DAG, each compared with what is open. */
export function VersionsDialog({ dag, text, published, onOpen, onClose }: VersionsDialogProps) {
  const { t } = useTranslation('editor')
  const versions = usePages(requests.listDagVersions(dag, { limit: 50 }))
  const [shown, setChosen] = useState(published)
  return (
    <Dialog title={t('command.versions')} onClose={onClose} size="large">
      <Fault error={versions.error} />
      <div className={styles['versions']}>
        <ul className="plain-list" aria-label={t('command.versions')}>
          {versions.items.map(({ version: number, created_at: created }) => (
            <li key={number}>
              <button type="button" aria-pressed={number === shown} onClick={() => setChosen(number)}>
                <strong>v{number}</strong>
                {number === published ? (
                  <Tag tone="good">{t('compare.published')}</Tag>
                ) : (
                  <When at={created} />
                )}
              </button>
            </li>
          ))}
          <More of={versions} />
        </ul>
        <Version
          key={shown}
          dag={dag}
          version={shown}
          text={text}
          onOpen={(source) => {
            onOpen(source)
            onClose()
          }}
        />
      </div>
    </Dialog>
  )
}

function Version({
  dag,
  version,
  text,
  onOpen,
}: Pick<VersionsDialogProps, 'dag' | 'text' | 'onOpen'> & { readonly version: number }) {
  const { t } = useTranslation('editor')
  const read = useRead(requests.getDagVersion(dag, version))
  return (
    <Loaded from={read}>
      {({ source, ...summary }) => (
        <div className={styles['version']}>
          <div className={styles['bar']}>
            <p>{t('compare.withOpen', { version })}</p>
            <Button onPress={() => onOpen(source)} whyNot={source === text ? t('compare.same') : null}>
              {t('compare.open', { version })}
            </Button>
          </div>
          <Publications of={summary} />
          <DocumentComparison before={source} after={text} />
        </div>
      )}
    </Loaded>
  )
}
