import { useTranslation } from 'react-i18next'
import styles from './report.module.css'

/** Stands beside a score such as recall, and names the label that it measures. */
export function PositiveLabel({ label }: { readonly label: string | undefined }) {
  const { t } = useTranslation('models')
  if (label === undefined) return null
  return (
    <small className={styles['positive']} title={t('positive.hint', { label })}>
      {' '}
      {t('positive.of', { label })}
    </small>
  )
}
