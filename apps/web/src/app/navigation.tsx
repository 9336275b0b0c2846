import type { CallerView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import {
  Bell,
  Boxes,
  BrainCircuit,
  CalendarClock,
  Database,
  FlaskConical,
  Gauge,
  GraduationCap,
  House,
  Layers,
  ListChecks,
  Menu,
  Network,
  PanelLeftClose,
  PanelLeftOpen,
  Play,
  Plug,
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
      ['/experiments', 'experiments', FlaskConical],
      ['/models', 'models', Boxes],
      ['/predict', 'predict', Sparkles],
    ],
  ],
  [
    'operate',
    [
      ['/tasks', 'tasks', ListChecks],
      ['/queues', 'queues', Layers],
      ['/workers', 'workers', Server],
      ['/pools', 'pools', Gauge],
      ['/notifications', 'notifications', Bell],
      ['/connections', 'connections', Plug],
      ['/admin', 'admin', ShieldCheck],
    ],
  ],
  [null, [['/examples', 'examples', GraduationCap]]],
] as const

export function Navigation({ caller }: { readonly caller: CallerView | null }) {
  const { t } = useTranslation()
  const { zone } = useFormats()
  const [isNarrow, setNarrow] = useState(() => window.innerWidth < 1_100)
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
      <div className={styles['groups']}>
        {groups.map(([title, entries]) => (
          <ul key={entries[0][0]} className="plain-list">
            {title !== null && <li className={styles['title']}>{t(`nav.${title}`)}</li>}
            {entries.map(([to, name, Icon]) => (
              <li key={to}>
                <Link
                  to={to}
                  className={styles['link'] ?? ''}
                  activeOptions={{ exact: to === '/', includeSearch: false }}
                  title={isNarrow ? t(`nav.${name}`) : undefined}
                  onClick={() => setOpen(false)}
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
        <span className={styles['folder']}>
          <IconButton
            icon={isNarrow ? PanelLeftOpen : PanelLeftClose}
            label={t('nav.label')}
            isOn={!isNarrow}
            onPress={() => setNarrow(!isNarrow)}
          />
        </span>
      </div>
      <PreferencesDialog isOpen={isChoosing} onClose={() => setChoosing(false)} />
    </nav>
  )
}
