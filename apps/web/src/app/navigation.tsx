import type { CallerView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import {
  Boxes,
  BrainCircuit,
  CalendarClock,
  Database,
  Flower2,
  House,
  Network,
  PanelLeftClose,
  PanelLeftOpen,
  Play,
  Server,
  Settings2,
  ShieldCheck,
  Sparkles,
  UserCheck,
} from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { basePath } from '../api/base-path.ts'
import { IconButton } from '../ui/button.tsx'
import { useFormats } from '../ui/format.tsx'
import { AccountMenu } from './account-menu.tsx'
import styles from './navigation.module.css'
import { PreferencesDialog } from './preferences-dialog.tsx'

const groups = [
  [null, [['/', 'home', House]]],
  [
    'compose',
    [
      ['/dags', 'dags', Network],
      ['/runs', 'runs', Play],
      ['/approvals', 'approvals', UserCheck],
      ['/schedules', 'schedules', CalendarClock],
    ],
  ],
  [
    'learn',
    [
      ['/datasets', 'data', Database],
      ['/train', 'train', BrainCircuit],
      ['/models', 'models', Boxes],
      ['/predict', 'predict', Sparkles],
      ['/iris', 'iris', Flower2],
    ],
  ],
  [
    'operate',
    [
      ['/workers', 'workers', Server],
      ['/admin', 'admin', ShieldCheck],
    ],
  ],
] as const

export function Navigation({ caller }: { readonly caller: CallerView | null }) {
  const { t } = useTranslation()
  const { zone } = useFormats()
  const [isNarrow, setNarrow] = useState(() => window.innerWidth < 1_100)
  const [isChoosing, setChoosing] = useState(false)
  return (
    <nav className={styles['nav']} data-narrow={isNarrow || undefined} aria-label={t('nav.label')}>
      <div className={styles['brand']}>
        <img src={`${basePath}/icon.svg`} alt="" width={24} height={24} />
        <strong>Celeriac</strong>
      </div>
      <div className={styles['groups']}>
        {groups.map(([title, entries]) => (
          <ul key={title} className="plain-list">
            {title !== null && <li className={styles['title']}>{t(`nav.${title}`)}</li>}
            {entries.map(([to, name, Icon]) => (
              <li key={to}>
                <Link
                  to={to}
                  className={styles['link'] ?? ''}
                  activeOptions={{ exact: to === '/', includeSearch: false }}
                  title={isNarrow ? t(`nav.${name}`) : undefined}
                >
                  <Icon size={17} aria-hidden />
                  <span>{t(`nav.${name}`)}</span>
                </Link>
              </li>
            ))}
          </ul>
        ))}
      </div>
      <div className={styles['foot']}>
        <span className={styles['zone']}>{t('times', { zone })}</span>
        {caller !== null && <AccountMenu caller={caller} />}
        <IconButton icon={Settings2} label={t('preferences.title')} onPress={() => setChoosing(true)} />
        <IconButton
          icon={isNarrow ? PanelLeftOpen : PanelLeftClose}
          label={t('nav.label')}
          isOn={!isNarrow}
          onPress={() => setNarrow(!isNarrow)}
        />
      </div>
      <PreferencesDialog isOpen={isChoosing} onClose={() => setChoosing(false)} />
    </nav>
  )
}
