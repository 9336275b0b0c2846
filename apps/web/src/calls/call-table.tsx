import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Tag } from '../ui/tag.tsx'
import { Took, useFormats, When } from '../ui/format.tsx'
import { Table, type Column, type Selection } from '../ui/table.tsx'
import type { CallFilter } from './call-filter.ts'
import { CallState, useReasonText, type Call } from './call-state.tsx'
import styles from './calls.module.css'

export const CallLink = ({ call }: { readonly call: Pick<Call, 'id' | 'name'> }) => (
  <Link to="/tasks/$task" params={{ task: call.id }} title={call.id}>
    {call.name ?? call.id}
  </Link>
)

export const WorkerLink = ({ worker }: Pick<Call, 'worker'>) =>
  worker === null ? (
    '–'
  ) : (
    <Link to="/workers/$worker" params={{ worker }} title={worker}>
      {worker}
    </Link>
  )

export const TagLinks = ({ tags }: Pick<Call, 'tags'>) =>
  tags?.map((tag) => (
    <Link key={tag} to="/tasks" search={{ tag }}>
      <Tag>{tag}</Tag>{' '}
    </Link>
  ))

export function RunTime({ call }: { readonly call: Pick<Call, 'state' | 'runtime_ms' | 'started_at'> }) {
  const { duration } = useFormats()
  if (call.state === 'running') return <Took from={call.started_at} to={null} />
  return call.runtime_ms === null ? '–' : call.runtime_ms < 1 ? '< 1 ms' : duration(call.runtime_ms)
}

/** Writes `(1,)` and `{'a': 2}` as `(1, 'a': 2)`. */
function joinArguments({ args, kwargs }: Call): string {
  if (args === null && kwargs === null) return ''
  const parts = [args?.replace(/^[([](.*?),?[)\]]$/s, '$1'), kwargs?.replace(/^\{(.*)\}$/s, '$1')]
  return `(${parts.filter(Boolean).join(', ')})`
}

function Outcome({ call }: { readonly call: Call }) {
  const { t } = useTranslation('tasks')
  const { short } = useFormats()
  const reasonText = useReasonText('ended')
  const { error, reason, result, eta } = call
  const due = call.state === 'waiting' && eta !== null ? t('list.due', { time: short(eta) }) : null
  const waits = call.waits_for?.map((kind) => t(`list.waits.${kind as 'sleep'}`, kind)).join(', ')
  const text = waits
    ? waits
    : error
      ? `${error.type}: ${error.message}`
      : reason
        ? reasonText(reason)
        : (result ?? due)
  return (
    <span title={text ?? undefined} className={styles['result']} data-error={error !== null || undefined}>
      {call.retried_as !== null && <Tag>{t('list.retried')}</Tag>}
      {call.attempt > 0 && <Tag tone="warn">{t('list.attempt', { number: call.attempt + 1 })}</Tag>}
      {text}
    </span>
  )
}

export interface CallTableProps {
  readonly label: string
  readonly calls: readonly Call[]
  /** The column of a queue or worker that is filtered by is left out. */
  readonly filter: CallFilter
  readonly selection: Omit<Selection<Call>, 'nameOf'>
}

export function CallTable({ label, calls, filter, selection }: CallTableProps) {
  const { t } = useTranslation('tasks')
  const secondary = { isCut: true, isOptional: true }
  const columns: (Column<Call> | false)[] = [
    { title: t('field.state'), width: '1%', cell: ({ state }) => <CallState state={state} /> },
    {
      title: t('field.call'),
      isCut: true,
      cell: (call) => (
        <>
          <CallLink call={call} /> <TagLinks tags={call.tags} />
          <code className={styles['arguments']} title={joinArguments(call)}>
            {joinArguments(call)}
          </code>
          <div className={styles['onPhone']}>
            <Outcome call={call} />
          </div>
        </>
      ),
    },
    { ...secondary, title: t('field.outcome'), width: '25%', cell: (call) => <Outcome call={call} /> },
    !filter.queue && {
      ...secondary,
      title: t('field.queue'),
      width: '8%',
      cell: ({ queue }) => queue ?? '–',
    },
    !filter.worker && {
      ...secondary,
      title: t('field.worker'),
      width: '13%',
      cell: ({ worker }) => <WorkerLink worker={worker} />,
    },
    {
      title: t('field.took'),
      width: '1%',
      align: 'end',
      isOptional: true,
      cell: (call) => <RunTime call={call} />,
    },
    { title: t('field.changed'), width: '1%', align: 'end', cell: (call) => <When at={call.changed_at} /> },
  ]
  return (
    <div className={styles['table']}>
      <Table
        label={label}
        columns={columns.filter((column) => column !== false)}
        rows={calls}
        keyOf={({ id }) => id}
        selection={{ ...selection, nameOf: ({ id, name }) => `${name ?? ''} ${id}` }}
      />
    </div>
  )
}
