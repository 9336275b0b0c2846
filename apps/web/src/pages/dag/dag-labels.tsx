import type { DagGridView, DagSummaryView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Tag } from '../../ui/tag.tsx'
import styles from './dag-labels.module.css'

interface LabelsProps {
  readonly dag: DagGridView['dag']
  /** For a row of the list: one line of the description, and no source. */
  readonly isBrief?: boolean
}

/** The owner and each tag link to the DAGs that share it. */
export function DagLabels({ dag, isBrief = false }: LabelsProps) {
  const { t } = useTranslation('dags')
  const { description = '', owner, tags = [], source_file: file, project, former_names: formerNames } = dag
  const [summary = '', ...rest] = description.split('\n')
  const archived = dag.archived && 'true'
  return (
    <>
      {rest.length > 0 && !isBrief ? (
        <details className={styles['description']}>
          <summary>{summary}</summary>
          {rest.join('\n').trim()}
        </details>
      ) : (
        summary !== '' && <p className={styles[isBrief ? 'brief' : 'description']}>{summary}</p>
      )}
      <div className={styles['labels']}>
        {owner !== undefined && (
          <Link to="/dags" search={{ owner, archived }}>
            {t('labels.ownedBy', { owner })}
          </Link>
        )}
        {tags.map((tag) => (
          <Link key={tag} to="/dags" search={{ tag, archived }}>
            <Tag>{tag}</Tag>
          </Link>
        ))}
        {!isBrief && file !== undefined && <span>{t('labels.source', { file })}</span>}
        {!isBrief && project !== undefined && <span>{t('labels.project', { project })}</span>}
        {!isBrief && formerNames && <span>{t('labels.formerly', { names: formerNames.join(', ') })}</span>}
      </div>
    </>
  )
}

export function Authorship({
  of: { author, origin },
}: {
  readonly of: Pick<DagSummaryView, 'author' | 'origin'>
}) {
  const { t } = useTranslation('dags')
  const commit = origin?.commit?.replace(/^([\da-f]{8})[\da-f]{32,}/, '$1')
  const source = origin && (origin.file ?? t(`origin.${origin.kind}`))
  return <div className={styles['labels']}>{[author, source, commit].filter(Boolean).join(' · ')}</div>
}
