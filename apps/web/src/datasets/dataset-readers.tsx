import type { DatasetReadersView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Facts } from '../ui/page.tsx'
import styles from './upload.module.css'

export function DatasetReaders({ readers: { dags, schedules } }: { readonly readers: DatasetReadersView }) {
  const { t } = useTranslation('data')
  const links = {
    dags: dags.map((dag) => (
      <Link key={dag} to="/dags/$dag/runs" params={{ dag }}>
        {dag}
      </Link>
    )),
    schedules: schedules.map((schedule) => (
      <Link key={schedule} to="/schedules" search={{ schedule }}>
        {schedule}
      </Link>
    )),
  }
  return (
    <Facts
      facts={(['dags', 'schedules'] as const).map((kind) => [
        t(`readers.${kind}`),
        <span key={kind} className={styles['readers']}>
          {links[kind].length === 0 ? t('readers.none') : links[kind]}
        </span>,
      ])}
    />
  )
}
