import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { usePlace } from './sections.ts'
import styles from './shell.module.css'

/** Links to the sibling pages of the open one. The page of a single run or model has none. */
export function SectionTabs() {
  const { t } = useTranslation()
  const { section, isTab } = usePlace()
  if (section === undefined || !isTab || section.pages.length < 2) return null
  return (
    <nav className={styles['tabs']} aria-label={t('nav.section')}>
      {section.pages.map(({ to, name }) => (
        <Link key={to} to={to} activeOptions={{ exact: true, includeSearch: false }}>
          {t(`nav.${name}`)}
        </Link>
      ))}
    </nav>
  )
}
