import type { ParkedMessageView, QueueListView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { RefreshCw, Trash2, Undo2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Small, Tag } from '../../ui/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { FilterBar, Row, Stack } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { Arguments, QueueLink } from '../workers/fleet-parts.tsx'
import styles from '../workers/workers.module.css'
import { PurgeDialog } from './purge-dialog.tsx'
import { ReplayDialog, type ReplayChoice } from './replay-dialog.tsx'

/** Equal copies share an id and are replayed together, so they are one row. */
type ParkedRow = ParkedMessageView & { copies: number }

const limits = { first: 100, most: 1_000 }
const reasons = [
  'unknown_version',
  'BROKER_MESSAGE_MALFORMED',
  'BROKER_CONTENT_REFUSED',
  'TASK_WORKER_LOST',
] as const

/** Reading parked messages takes them off their queue for a moment, so this list is not polled. */
export function ParkedMessages({ queues }: { readonly queues: QueueListView | undefined }) {
  const { t } = useTranslation('fleet')
  const [limit, setLimit] = useState(limits.first)
  const [reason, setReason] = useSearchState<string>('reason', 'all')
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set())
  const [replay, setReplay] = useState<ReplayChoice | null>(null)
  const [isDeleting, setDeleting] = useState(false)
  const parked = useRead(requests.listParkedMessages({ limit }))
  const [whyNotReplay, whyNotDelete] = [useWhyNot('editor'), useWhyNot('admin')]
  const nameReason = (code: string): string => {
    const known = reasons.find((each) => each === code)
    return known === undefined ? code || t('reasons.none') : t(`reasons.${known}`)
  }
  const choose = (rows: readonly ParkedRow[]): ReplayChoice => ({
    ids: rows.map(({ id }) => id),
    count: rows.reduce((sum, { copies }) => sum + copies, 0),
  })
  const columns = useColumns(nameReason, (row) => setReplay(choose([row])))
  return (
    <Stack>
      <Small>{t('parked.meaning')}</Small>
      <Loaded from={parked}>
        {({ items, total, complete }) => {
          const rows = groupCopies(items).filter(
            (row) => reason === 'all' || nameReason(row.reason) === nameReason(reason),
          )
          const chosen = choose(rows.filter(({ id }) => keys.has(id)))
          const codes = [...new Set(items.map((item) => item.reason))].filter(Boolean)
          const nothing = total === 0 ? t('parked.none') : null
          return (
            <>
              {!complete && <Note tone="warn">{t('unreachable.tasks')}</Note>}
              {queues !== undefined && queues.parked !== total && !parked.isFetching && (
                <Note>{t('parked.changed', { count: queues.parked })}</Note>
              )}
              <FilterBar label={t('parked.filter')}>
                <Select
                  label={t('parked.reason')}
                  value={reason}
                  choices={[
                    { value: 'all', label: t('parked.anyReason') },
                    ...codes.map((value) => ({ value, label: nameReason(value) })),
                  ]}
                  onChange={setReason}
                />
                <div className={styles['end']}>
                  <Button
                    icon={RefreshCw}

                    onPress={() => void parked.refetch()}
                  >
                    {t('parked.refresh')}
                  </Button>
                  <Button
                    icon={Undo2}
                    look="main"
                    whyNot={whyNotReplay ?? nothing}
                    onPress={() =>
                      setReplay(
                        chosen.count > 0
                          ? chosen
                          : reason === 'all'
                            ? { ids: null, count: total }
                            : choose(rows),
                      )
                    }
                  >
                    {chosen.count > 0 || reason !== 'all'
                      ? t('replay.confirm', { count: chosen.count || choose(rows).count })
                      : t('replay.all')}
                  </Button>
                  <Button icon={Trash2} whyNot={whyNotDelete ?? nothing} onPress={() => setDeleting(true)}>
                    {t('parked.deleteAll')}
                  </Button>
                </div>
              </FilterBar>
              <Table
                label={t('parked.title')}
                rows={rows}
                keyOf={({ id }) => id}
                columns={columns}
                selection={{ keys, onChange: setKeys, nameOf: ({ type, id }) => `${type ?? ''} ${id}` }}
                empty={nothing ?? t('parked.noMatch')}
              />
              {total > items.length && (
                <Row>
                  <Small>{t('shownOf', { shown: items.length, total })}</Small>
                  {limit < limits.most && (
                    <Button onPress={() => setLimit(limits.most)}>{t('parked.more')}</Button>
                  )}
                </Row>
              )}
            </>
          )
        }}
      </Loaded>
      {replay !== null && (
        <ReplayDialog
          {...replay}
          onClose={(hasActed) => {
            setReplay(null)
            if (hasActed) setKeys(new Set())
          }}
        />
      )}
      {isDeleting && (
        <PurgeDialog
          queues={queues?.items.filter(({ use }) => use === 'parked') ?? []}
          onClose={() => setDeleting(false)}
        />
      )}
    </Stack>
  )
}

function groupCopies(messages: readonly ParkedMessageView[]): ParkedRow[] {
  const rows = new Map<string, ParkedRow>()
  for (const message of messages)
    rows.set(message.id, { ...message, copies: (rows.get(message.id)?.copies ?? 0) + 1 })
  return [...rows.values()]
}

function useColumns(
  nameReason: (code: string) => string,
  onReplay: (row: ParkedRow) => void,
): Column<ParkedRow>[] {
  const { t } = useTranslation('fleet')
  const whyNot = useWhyNot('editor')
  return [
    {
      title: t('parked.message'),
      width: '38%',
      cell: ({ type, recorded, attempt_id: task, run_id: run, copies, args, kwargs }) => {
        const name = type ?? t('parked.unknownType')
        return (
          <span className={styles['lines']}>
            {recorded && task !== null ? (
              <Link to="/tasks/$task" params={{ task }} className={styles['name']}>
                {name}
              </Link>
            ) : (
              <span className={styles['name']}>{name}</span>
            )}
            <Arguments args={args} kwargs={kwargs} />
            {run !== null && (
              <span className={styles['links']}>
                <Link to="/runs/$run" params={{ run }}>
                  {t('parked.run')}
                </Link>
              </span>
            )}
            {copies > 1 && <Small>{t('parked.copies', { count: copies })}</Small>}
          </span>
        )
      },
    },
    {
      title: t('parked.reason'),
      cell: ({ reason, problem }) => (
        <span className={styles['lines']}>
          <Tag tone={reason === 'unknown_version' ? 'warn' : 'bad'}>{nameReason(reason)}</Tag>
          <Small>{problem}</Small>
        </span>
      ),
    },
    {
      title: t('parked.origin'),
      isOptional: true,
      cell: ({ queue }) => (
        <span className={styles['links']}>{queue === '' ? '–' : <QueueLink queue={queue} />}</span>
      ),
    },
    { title: t('parked.at'), isOptional: true, cell: ({ parked_at: at }) => <When at={at} /> },
    {
      title: <span className="unseen">{t('column.actions')}</span>,
      align: 'end',
      isOptional: true,
      cell: (row) => (
        <Button
          look="quiet"
          whyNot={whyNot ?? (row.replayable ? null : t('replay.outcomes.not_whole'))}
          onPress={() => onReplay(row)}
        >
          {t('replay.one')}
        </Button>
      ),
    },
  ]
}
