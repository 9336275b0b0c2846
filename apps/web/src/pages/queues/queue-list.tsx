import type { BrokerView, QueueListView, QueueView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Pause, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Small, Tag } from '../../ui/tag.tsx'
import { IconButton } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { FilterBar, StatTiles } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { UnreachableBrokers, WorkerLink } from '../workers/fleet-parts.tsx'
import styles from '../workers/workers.module.css'
import { PauseDialog } from './pause-dialog.tsx'
import { PurgeDialog } from './purge-dialog.tsx'

const views = ['work', 'problems', 'all'] as const
export const shownWorkers = 2
const isWork = ({ use }: QueueView): boolean => use !== 'engine' && use !== 'parked'

export function QueueList({ items, parked, brokers, unreachable, complete }: QueueListView) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const [search, setSearch] = useSearchState<string>('queue', '')
  const [typed, setTyped] = useState(search)
  const [show, setShow] = useSearchState<(typeof views)[number]>('show', 'work')
  const [purged, setPurged] = useState<QueueView | null>(null)
  const [opened, setOpened] = useState<QueueView | null>(null)
  const columns = useColumns(brokers, setPurged, setOpened)
  const sought = search.trim().toLowerCase()
  const problems = items.filter(({ warning }) => warning !== null)
  const rows = (show === 'problems' ? problems : items)
    .filter((each) => show === 'all' || sought !== '' || isWork(each) || each.warning !== null)
    .filter(({ queue }) => queue.toLowerCase().includes(sought))
    // Depths change all the time, so sorting by them would move a row away from under the pointer.
    .toSorted(
      (a, b) =>
        Number(b.warning !== null) - Number(a.warning !== null) ||
        Number(b.use === 'tasks') - Number(a.use === 'tasks') ||
        a.queue.localeCompare(b.queue, undefined, { numeric: true }),
    )
  const waiting = items.filter(isWork).reduce((sum, { messages }) => sum + messages, 0)
  return (
    <>
      <UnreachableBrokers brokers={brokers} />
      {unreachable.length > 0 && (
        <Note tone="warn">{t('queues.nodeDown', { queues: unreachable.join(', ') })}</Note>
      )}
      {!complete && <Note tone="warn">{t('queues.incomplete')}</Note>}
      <StatTiles
        stats={[
          { name: t('queues.waiting'), value: number(waiting) },
          {
            name: t('queues.problems'),
            value: number(problems.length),
            tone: problems.length > 0 ? 'bad' : undefined,
          },
          { name: t('parked.title'), value: number(parked), tone: parked > 0 ? 'warn' : undefined },
        ]}
      />
      <FilterBar label={t('queues.filter')}>
        <TextField
          label={t('queues.search')}
          type="search"
          value={typed}
          onChange={(text) => {
            setTyped(text)
            setSearch(text)
          }}
        />
        <Select
          label={t('queues.show')}
          value={views.includes(show) ? show : 'work'}
          choices={views.map((value) => ({ value, label: t(`queues.views.${value}`) }))}
          onChange={setShow}
        />
      </FilterBar>
      <Table
        label={t('queues.title')}
        rows={rows}
        keyOf={({ broker, queue }) => `${broker} ${queue}`}
        columns={columns}
        empty={t(sought === '' ? 'queues.noProblems' : 'queues.noMatch')}
      />
      <Small>
        {t('queues.hint')} {brokers.some(({ kind }) => kind === 'redis') && t('queues.redisHint')}
      </Small>
      {opened !== null && (
        <PauseDialog queue={opened.queue} broker={opened.broker} onClose={() => setOpened(null)} />
      )}
      {purged !== null && (
        <PurgeDialog
          queues={[
            items.find(({ queue, broker }) => queue === purged.queue && broker === purged.broker) ?? purged,
          ]}
          onClose={() => setPurged(null)}
        />
      )}
    </>
  )
}

function useColumns(
  brokers: readonly BrokerView[],
  onPurge: (queue: QueueView) => void,
  onOpen: (queue: QueueView) => void,
): Column<QueueView>[] {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const whyNot = useWhyNot('admin')
  const kindOf = (queue: QueueView) => brokers.find(({ broker }) => broker === queue.broker)?.kind ?? 'memory'
  const nameWarning = (queue: QueueView, warning: NonNullable<QueueView['warning']>): string =>
    t(
      warning === 'no_consumer' && kindOf(queue) === 'redis'
        ? 'warning.unknown_consumer'
        : `warning.${warning}`,
    )
  const advise = (queue: QueueView): string => {
    if (queue.use !== 'tasks') return t(queue.use === 'engine' ? 'advice.engine' : 'advice.operators')
    return kindOf(queue) === 'memory' ? t('advice.memory') : t('advice.tasks', { queue: queue.queue })
  }
  return [
    {
      title: t('column.queue'),
      cell: (queue) => (
        <span className={styles['lines']}>
          <span className={styles['links']}>
            <span className={styles['name']}>{queue.queue}</span>
            {queue.warning !== null && (
              <Tag tone={queue.warning === 'missing' ? 'warn' : 'bad'}>
                {nameWarning(queue, queue.warning)}
              </Tag>
            )}
          </span>
          <Small>
            {t(`use.${queue.use}`)}
            {brokers.length > 1 && ` · ${t(`broker.${queue.broker}`)} (${t(`kind.${kindOf(queue)}`)})`}
          </Small>
          {queue.warning !== null && <small>{advise(queue)}</small>}
        </span>
      ),
    },
    {
      title: t('column.waiting'),
      align: 'end',
      cell: ({ messages, warning }) =>
        warning === 'missing' ? '–' : messages > 0 ? <strong>{number(messages)}</strong> : 0,
    },
    {
      title: t('column.consumers'),
      isOptional: true,
      align: 'end',
      cell: (queue) => (
        <span className={styles['nowrap']}>
          {queue.warning === 'missing'
            ? '–'
            : kindOf(queue) === 'redis'
              ? t('queues.known', { consumers: queue.consumers })
              : number(queue.consumers)}
        </span>
      ),
    },
    {
      title: t('workers.title'),
      isOptional: true,
      cell: ({ queue, broker, workers, worker_count: count = workers.length }) => (
        <span className={styles['links']}>
          {workers.slice(0, shownWorkers).map((name) => (
            <WorkerLink key={name} name={name} broker={broker} />
          ))}
          {count > shownWorkers && (
            <Link to="/workers" search={{ search: queue }}>
              {t('andMore', { count: count - shownWorkers })}
            </Link>
          )}
        </span>
      ),
    },
    { title: t('queues.usedBy'), width: '24%', isOptional: true, cell: (queue) => <Senders {...queue} /> },
    {
      title: <span className="unseen">{t('column.actions')}</span>,
      align: 'end',
      width: '1%',
      cell: (queue) => (
        <span className={styles['nowrap']}>
          {queue.use === 'tasks' && (
            <IconButton
              icon={Pause}
              label={t('pause.title', { queue: queue.queue })}
              onPress={() => onOpen(queue)}
            />
          )}
          <IconButton
            icon={Trash2}
            label={t('purge.title', { queue: queue.queue })}
            whyNot={
              whyNot ??
              (queue.use !== 'parked' && queue.use !== 'tasks'
                ? t('purge.reserved')
                : queue.messages === 0
                  ? t('purge.empty')
                  : null)
            }
            onPress={() => onPurge(queue)}
          />
        </span>
      ),
    },
  ]
}

function Senders({
  queue,
  dags,
  dag_count: dagCount,
  schedules,
  schedule_count: scheduleCount,
  has_calls: hasCalls,
}: QueueView) {
  const { t } = useTranslation('fleet')
  return (
    <span className={styles['lines']}>
      {dagCount > 0 && (
        <span className={styles['links']}>
          <Small>{t('queues.dags')}</Small>
          {dags.map((dag) => (
            <Link key={dag} to="/dags/$dag/runs" params={{ dag }}>
              {dag}
            </Link>
          ))}
          {dagCount > dags.length && <Small>{t('andMore', { count: dagCount - dags.length })}</Small>}
        </span>
      )}
      {scheduleCount > 0 && (
        <span className={styles['links']}>
          <Small>{t('queues.schedules')}</Small>
          {schedules.map((schedule) => (
            <Link key={schedule} to="/schedules" search={{ schedule }}>
              {schedule}
            </Link>
          ))}
          {scheduleCount > schedules.length && (
            <Small>{t('andMore', { count: scheduleCount - schedules.length })}</Small>
          )}
        </span>
      )}
      {hasCalls && (
        <span className={styles['links']}>
          <Link to="/tasks" search={{ queue }}>
            {t('queues.calls')}
          </Link>
        </span>
      )}
    </span>
  )
}
