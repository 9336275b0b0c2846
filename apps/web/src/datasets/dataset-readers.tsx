import type { ColumnChangesView, DatasetReadersView } from '@celeriac/contracts/http'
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
          {links[kind].length === 0 ? t('none') : links[kind]}
        </span>,
      ])}
    />
  )
}

/** The dialog may be scrolled, and its button must not be pressed before this was seen. */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' })
}

export function ColumnChanges({
  changes: { removed, retyped, readers },
}: {
  readonly changes: ColumnChangesView
}) {
  const { t } = useTranslation('data')
  return (
    <div ref={reveal} className={styles['changes']} role="alert" data-tone="warn">
      <strong>{t('upload.changes')}</strong>
      <ul>
        {removed.map((name) => (
          <li key={name}>{t('upload.removed', { name })}</li>
        ))}
        {retyped.map(({ name, from, to }) => (
          <li key={name}>{t('upload.retyped', { name, from: t(`type.${from}`), to: t(`type.${to}`) })}</li>
        ))}
      </ul>
      <DatasetReaders readers={readers} />
    </div>
  )
}
