import type { WorkerListView, WorkerView } from '@celeriac/contracts/http'
import { SlidersHorizontal } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Small } from '../../learn/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { FilterBar, StatTiles } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { CommandDialog } from './command-dialog.tsx'
import {
  listSharedQueues,
  Load,
  QueueLink,
  UnreachableBrokers,
  WorkerLink,
  WorkerState,
} from './fleet-parts.tsx'
import styles from './workers.module.css'

const keyOf = ({ broker, name }: WorkerView): string => `${broker} ${name}`

export function WorkerList({ items, gone, brokers }: WorkerListView) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const [search, setSearch] = useSearchState<string>('search', '')
  const [typed, setTyped] = useState(search)
  const [sortText, setSort] = useSearchState<string>('sort', 'name')
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set())
  const [isControlling, setControlling] = useState(false)
  const whyNot = useWhyNot('admin')
  const columns = useColumns(brokers.length > 1)
  const sort = { key: sortText.replace(/^-/, ''), isDescending: sortText.startsWith('-') }
  const compare = (a: WorkerView, b: WorkerView): number =>
    sort.key === 'active' || sort.key === 'processed'
      ? (a[sort.key] ?? -1) - (b[sort.key] ?? -1)
      : a.name.localeCompare(b.name, undefined, { numeric: true })
  const rows = [...gone, ...items.toSorted((a, b) => (sort.isDescending ? -1 : 1) * compare(a, b))].filter(
    ({ name, queues, software }) =>
      [name, software ?? '', ...queues].some((text) =>
        text.toLowerCase().includes(search.trim().toLowerCase()),
      ),
  )
  const chosen = rows.filter((worker) => keys.has(keyOf(worker)))
  const sum = (field: 'active' | 'concurrency' | 'processed'): string =>
    number(items.reduce((total, worker) => total + (worker[field] ?? 0), 0))
  return (
    <>
      <UnreachableBrokers brokers={brokers} />
      <StatTiles
        stats={[
          {
            name: t('workers.online'),
            value: number(items.length),
            tone: items.length === 0 ? 'bad' : undefined,
          },
          { name: t('column.slots'), value: `${sum('active')} / ${sum('concurrency')}` },
          { name: t('workers.processed'), value: sum('processed') },
          {
            name: t('workers.silent'),
            value: number(gone.length),
            tone: gone.length > 0 ? 'bad' : undefined,
          },
        ]}
      />
      <FilterBar label={t('workers.filter')}>
        <TextField
          label={t('workers.search')}
          type="search"
          value={typed}
          onChange={(text) => {
            setTyped(text)
            setSearch(text)
          }}
        />
        <div className={styles['end']}>
          <Button
            icon={SlidersHorizontal}
            whyNot={whyNot ?? (chosen.length === 0 ? t('workers.selectFirst') : null)}
            onPress={() => setControlling(true)}
          >
            {chosen.length === 0 ? t('control.open') : t('control.title', { count: chosen.length })}
          </Button>
        </div>
      </FilterBar>
      <Table
        label={t('workers.title')}
        rows={rows}
        keyOf={keyOf}
        columns={columns}
        sort={sort}
        onSort={({ key, isDescending }) => setSort(isDescending ? `-${key}` : key)}
        selection={{ keys, onChange: setKeys, nameOf: ({ name }) => name }}
        empty={t(items.length + gone.length === 0 ? 'workers.none' : 'workers.noMatch')}
      />
      {isControlling && (
        <CommandDialog
          workers={chosen}
          initial={{ method: 'pool_grow' }}
          onClose={() => setControlling(false)}
        />
      )}
    </>
  )
}

function useColumns(hasTaskBroker: boolean): readonly Column<WorkerView>[] {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  return [
    {
      title: t('column.worker'),
      sortKey: 'name',
      cell: (worker) => (
        <span className={styles['lines']}>
          <WorkerLink {...worker} />
          <Small>
            {[worker.software, hasTaskBroker && t(`broker.${worker.broker}`), worker.paused]
              .filter(Boolean)
              .join(' · ')}
          </Small>
        </span>
      ),
    },
    {
      title: t('column.state'),
      cell: (worker) => <WorkerState state={worker.alive ? 'online' : 'silent'} worker={worker} />,
    },
    {
      title: t('column.slots'),
      sortKey: 'active',
      cell: ({ alive, active, concurrency }) => (alive ? <Load used={active} total={concurrency} /> : '–'),
    },
    {
      title: t('column.processed'),
      sortKey: 'processed',
      align: 'end',
      isOptional: true,
      cell: ({ processed }) => (processed === null ? '–' : number(processed)),
    },
    {
      title: t('queues.title'),
      isOptional: true,
      cell: (worker) => (
        <span className={styles['links']}>
          {listSharedQueues(worker).map((queue) => (
            <QueueLink key={queue} queue={queue} />
          ))}
        </span>
      ),
    },
    { title: t('column.seen'), isOptional: true, cell: ({ last_seen_at: at }) => <When at={at} /> },
  ]
}
