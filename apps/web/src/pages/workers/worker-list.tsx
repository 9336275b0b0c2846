import type { WorkerView } from '@celeriac/contracts/http'
import { SlidersHorizontal } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Small } from '../../ui/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { FilterBar, Stack } from '../../ui/page.tsx'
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
import { WorkerGroups, WorkerTotals } from './worker-summary.tsx'
import styles from './workers.module.css'

const keyOf = ({ broker, name }: WorkerView): string => `${broker} ${name}`

const pageSize = 50
const states = ['any', 'online', 'paused', 'set_aside', 'silent'] as const
const groupings = ['none', 'queues', 'host', 'zone', 'labels', 'software'] as const
const sorts = ['name', '-name', 'active', '-active', 'processed', '-processed'] as const

/** An unknown value in the address counts as the first choice. */
function useChoice<Value extends string>(name: string, choices: readonly [Value, ...Value[]]) {
  const [given, set] = useSearchState<string>(name, choices[0])
  return [choices.find((each) => each === given) ?? choices[0], set] as const
}

export function WorkerList() {
  const { t } = useTranslation('fleet')
  const [search, setSearch] = useSearchState<string>('search', '')
  const [typed, setTyped] = useState(search)
  const [sort, setSort] = useChoice('sort', sorts)
  const [state, setState] = useChoice('state', states)
  const [grouping, setGrouping] = useChoice('group', groupings)
  const filter = { search: search.trim(), state: state === 'any' ? undefined : state, sort }
  // Another filter or order starts at the first page.
  const [trail, setTrail] = useState({ of: '', cursors: [] as readonly string[] })
  const cursors = trail.of === JSON.stringify(filter) ? trail.cursors : []
  const turnTo = (to: readonly string[]): void => setTrail({ of: JSON.stringify(filter), cursors: to })
  const query = {
    ...filter,
    limit: pageSize,
    cursor: cursors.at(-1),
    group_by: grouping === 'none' ? undefined : grouping,
  }
  const list = useRead(requests.listWorkers(query), { everyMs: 3_000 })
  const { items = [], gone = [], brokers = [], summary, next_cursor: next = null } = list.data ?? {}
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set())
  const [isControlling, setControlling] = useState(false)
  const whyNot = useWhyNot('admin')
  const columns = useColumns(brokers.length > 1)
  const rows = [...gone, ...items]
  const chosen = rows.filter((worker) => keys.has(keyOf(worker)))
  const isWhole = filter.search === '' && state === 'any' && cursors.length === 0
  return (
    <Stack>
      <UnreachableBrokers brokers={brokers} />
      {summary && <WorkerTotals summary={summary} />}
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
        <Select
          label={t('column.state')}
          value={state}
          choices={states.map((value) => ({ value, label: t(`state.${value}`) }))}
          onChange={setState}
        />
        <Select
          label={t('workers.groupBy')}
          value={grouping}
          choices={groupings.map((value) => ({ value, label: t(`workers.group.${value}`) }))}
          onChange={setGrouping}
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
      {summary && grouping !== 'none' && (
        <WorkerGroups summary={summary} title={t(`workers.group.${grouping}`)} />
      )}
      <Loaded from={list}>
        {() => (
          <Table
            label={t('workers.title')}
            rows={rows}
            keyOf={keyOf}
            columns={columns}
            sort={{ key: sort.replace(/^-/, ''), isDescending: sort.startsWith('-') }}
            onSort={({ key, isDescending }) => setSort(isDescending ? `-${key}` : key)}
            selection={{ keys, onChange: setKeys, nameOf: ({ name }) => name }}
            empty={t(isWhole ? 'workers.none' : 'workers.noMatch')}
          />
        )}
      </Loaded>
      {(next !== null || cursors.length > 0) && (
        <div className={styles['end']}>
          <Button
            whyNot={cursors.length === 0 ? t('workers.isFirst') : null}
            onPress={() => turnTo(cursors.slice(0, -1))}
          >
            {t('workers.previous')}
          </Button>
          <Button
            whyNot={next === null ? t('workers.isLast') : null}
            onPress={() => {
              if (next !== null && !list.isPlaceholderData) turnTo([...cursors, next])
            }}
          >
            {t('workers.next')}
          </Button>
        </div>
      )}
      {isControlling && (
        <CommandDialog
          workers={chosen}
          initial={{ method: 'pool_grow' }}
          onClose={() => setControlling(false)}
        />
      )}
    </Stack>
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
