import type { CallerView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Menu, PanelLeftClose, PanelLeftOpen, Settings2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { basePath } from '../api/base-path.ts'
import { IconButton } from '../ui/button.tsx'
import { useFormats } from '../ui/format.tsx'
import { AccountMenu } from './account-menu.tsx'
import styles from './navigation.module.css'
import { PreferencesDialog } from './preferences-dialog.tsx'
import { preferences, usePreferences } from './preferences.ts'
import { sections, usePlace } from './sections.ts'
import { TeamMenu } from './teams.tsx'

export function Navigation({ caller }: { readonly caller: CallerView | null }) {
  const { t } = useTranslation()
  const { zone } = useFormats()
  const { section, hasCanvas } = usePlace()
  const choice = hasCanvas ? 'isNavFoldedOnCanvas' : 'isNavFolded'
  const isNarrow = usePreferences()[choice] ?? (hasCanvas || window.innerWidth < 1_100)
  // On a phone, the navigation is a bar at the top that opens as a menu.
  const [isOpen, setOpen] = useState(false)
  const [isChoosing, setChoosing] = useState(false)
  return (
    <nav
      className={styles['nav']}
      data-narrow={isNarrow || undefined}
      data-open={isOpen || undefined}
      aria-label={t('nav.label')}
    >
      <div className={styles['brand']}>
        <img src={`${basePath}/icon.svg`} alt="" width={24} height={24} />
        <strong>Celeriac</strong>
        <span className={styles['opener']}>
          <IconButton
            icon={Menu}
            label={t('nav.menu')}
            aria-expanded={isOpen}
            onPress={() => setOpen(!isOpen)}
          />
        </span>
      </div>
      <TeamMenu />
      <div className={styles['groups']}>
        <ul className="plain-list">
          {sections.map(({ icon: Icon, pages, pages: [{ to, name }] }) => (
            <li key={to}>
              <Link
                to={to}
                className={styles['link'] ?? ''}
                activeOptions={{ exact: true, includeSearch: false }}
                aria-current={pages === section?.pages || undefined}
                aria-label={t(`nav.${name}`)}
                title={pages.map((page) => t(`nav.${page.name}`)).join(' · ')}
                onClick={() => setOpen(false)}
              >
                <Icon size={18} aria-hidden />
                <span>{t(`nav.${name}`)}</span>
              </Link>
            </li>
          ))}
        </ul>
      </div>
      <div className={styles['foot']}>
        <span className={styles['zone']}>{t('times', { zone })}</span>
        {caller !== null && <AccountMenu caller={caller} />}
        <IconButton icon={Settings2} label={t('preferences.title')} onPress={() => setChoosing(true)} />
        <span className={styles['folder']}>
          <IconButton
            icon={isNarrow ? PanelLeftOpen : PanelLeftClose}
            label={t(isNarrow ? 'nav.unfold' : 'nav.fold')}
            onPress={() => preferences.setState({ [choice]: !isNarrow })}
          />
        </span>
      </div>
      <PreferencesDialog isOpen={isChoosing} onClose={() => setChoosing(false)} />
    </nav>
  )
}
