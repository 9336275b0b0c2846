import type { DagSummaryView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { When } from '../ui/format.tsx'
import styles from './comparison.module.css'

/** Who published a version, when and why, newest first. Older versions know only when they were stored. */
export function Publications({ of: version }: { readonly of: DagSummaryView }) {
  const { t } = useTranslation('editor')
  const { publications = [{ by: version.author ?? '', at: version.created_at }] } = version
  if (publications.length === 0) return <span className="muted">{t('compare.neverPublished')}</span>
  return publications.toReversed().map(({ by, at, comment }) => (
    <span key={at} className={styles['publication']}>
      {by !== '' && `${by} · `}
      <When at={at} /> {comment !== undefined && <q>{comment}</q>}
    </span>
  ))
}
