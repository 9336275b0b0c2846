import type { RegisteredTaskView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Gauge, Timer } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useMay } from '../../api/session.ts'
import { Small } from '../../ui/tag.tsx'
import { IconButton } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import styles from '../workers/workers.module.css'
import type { Control } from './worker-overview.tsx'

export interface RegisteredTasksProps {
  readonly name: string
  readonly tasks: readonly RegisteredTaskView[] | null
  readonly control: Control
}

/** The engine's own tasks have no calls in the history and take no limits. */
const isPlain = ({ name }: RegisteredTaskView): boolean => !name.startsWith('celeriac.')

export function RegisteredTasks({ name: worker, tasks, control: { whyNot, open } }: RegisteredTasksProps) {
  const { t } = useTranslation('fleet')
  const { number, duration } = useFormats()
  if (tasks === null) return <Note tone="warn">{t('worker.noAnswer')}</Note>
  const showLimit = (seconds: number | null): string => (seconds === null ? '–' : duration(seconds * 1_000))
  const editLimits = ({
    name,
    rate_limit: rate,
    soft_time_limit_s: soft,
    time_limit_s: hard,
  }: RegisteredTaskView) => {
    const draft = {
      task_name: name,
      rate_limit: rate ?? '',
      soft: String(soft ?? ''),
      hard: String(hard ?? ''),
    }
    return (
      <span className={styles['load']}>
        <IconButton
          icon={Gauge}
          label={t('registered.setRate', { name })}
          whyNot={whyNot}
          onPress={() => open({ method: 'rate_limit', ...draft })}
        />
        <IconButton
          icon={Timer}
          label={t('registered.setTime', { name })}
          whyNot={whyNot}
          onPress={() => open({ method: 'time_limit', ...draft })}
        />
      </span>
    )
  }
  return (
    <Table
      label={t('worker.tabs.registered')}
      rows={tasks}
      empty={t('registered.none')}
      columns={[
        {
          title: t('column.task'),
          cell: (task) =>
            isPlain(task) ? (
              <Link to="/tasks" search={{ name: task.name, worker }} className={styles['name']}>
                {task.name}
              </Link>
            ) : (
              <span className={styles['name']}>{task.name}</span>
            ),
        },
        {
          title: t('registered.accepted'),
          align: 'end',
          isOptional: true,
          cell: (task) => number(task.accepted),
        },
        { title: t('fields.rate_limit.name'), align: 'end', cell: (task) => task.rate_limit ?? '–' },
        {
          title: t('registered.soft'),
          align: 'end',
          isOptional: true,
          cell: (task) => showLimit(task.soft_time_limit_s),
        },
        {
          title: t('registered.hard'),
          align: 'end',
          isOptional: true,
          cell: (task) => showLimit(task.time_limit_s),
        },
        {
          title: <span className="unseen">{t('column.actions')}</span>,
          align: 'end',
          width: '1%',
          cell: (task) => isPlain(task) && editLimits(task),
        },
      ]}
    />
  )
}

export function WorkerSettings({
  name,
  query,
}: {
  readonly name: string
  readonly query: { readonly broker?: 'tasks' }
}) {
  const { t } = useTranslation('fleet')
  const isAdmin = useMay('admin')
  const settings = useRead(requests.getWorkerSettings(name, query), { isOff: !isAdmin })
  if (!isAdmin) return <Note>{t('settings.adminOnly')}</Note>
  return (
    <Stack>
      <Loaded from={settings}>
        {({ items }) =>
          items === null ? (
            <Note tone="warn">{t('worker.noAnswer')}</Note>
          ) : (
            <>
              <Small>{t('settings.hint')}</Small>
              <Table
                label={t('worker.tabs.settings')}
                rows={items}
                empty={t('settings.none')}
                columns={[
                  {
                    title: t('settings.name'),
                    width: '40%',
                    cell: (each) => <code className={styles['lines']}>{each.name}</code>,
                  },
                  {
                    title: t('settings.value'),
                    cell: ({ value }) =>
                      value === null ? (
                        <Small>{t('settings.withheld')}</Small>
                      ) : (
                        <code className={styles['lines']}>{value}</code>
                      ),
                  },
                ]}
              />
            </>
          )
        }
      </Loaded>
    </Stack>
  )
}
