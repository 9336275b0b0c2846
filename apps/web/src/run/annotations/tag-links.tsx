import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import type { Search } from '../../app/search.ts'
import styles from './annotations.module.css'

export interface TagLinksProps {
  readonly tags: readonly string[] | undefined
  /** The list that a tag filters. The default is the present one, with its other filters. */
  readonly to?: '/experiments'
}

export function TagLinks({ tags = [], to }: TagLinksProps) {
  const { t } = useTranslation('runs')
  return tags.map((tag) => (
    <Link
      key={tag}
      to={to ?? '.'}
      search={((kept: Search) => ({ ...(to === undefined && kept), cursor: undefined, tag })) as never}
      title={t('annotate.showTagged', { tag })}
      className={styles['tag'] ?? ''}
    >
      {tag}
    </Link>
  ))
}
