/** Small parts that the pages of workers and queues share. */
import type { BrokerView, HeldTaskView, WorkerDetailsView, WorkerView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Tag } from '../../ui/tag.tsx'
import { Note } from '../../ui/fault.tsx'
import styles from './workers.module.css'

const tones = {
  online: 'good',
  paused: 'warn',
  set_aside: 'bad',
  not_answering: 'warn',
  silent: 'bad',
  offline: 'idle',
} as const

export function WorkerState({
  state,
  worker,
}: {
  readonly state: WorkerDetailsView['state']
  readonly worker: WorkerView | null
}) {
  const { t } = useTranslation('fleet')
  const pause = worker?.set_aside === true ? 'set_aside' : 'paused'
  const shown = state === 'online' && worker?.paused !== undefined ? pause : state
  return <Tag tone={tones[shown]}>{t(`state.${shown}`)}</Tag>
}

/** `used / total`, with a bar for a quick look down a column. */
export function Load({ used, total }: { readonly used: number | null; readonly total: number | null }) {
  if (used === null && total === null) return '–'
  return (
    <span className={styles['load']}>
      {used !== null && total !== null && total > 0 && (
        <span className={styles['meter']} aria-hidden>
          <span style={{ width: `${Math.min(100, (100 * used) / total)}%` }} />
        </span>
      )}
      {used ?? '?'} / {total ?? '?'}
    </span>
  )
}

export const WorkerLink = ({ name, broker }: Pick<WorkerView, 'name' | 'broker'>) => (
  <Link
    to="/workers/$worker"
    params={{ worker: name }}
    search={broker === 'tasks' ? { broker } : {}}
    className={styles['name']}
  >
    {name}
  </Link>
)

/** Celeriac workers also list the queue through which they alone are assigned operators. */
export const listSharedQueues = ({ name, queues }: WorkerView): string[] =>
  queues.filter((queue) => !queue.endsWith(`celeriac.worker.${name}`))

export const QueueLink = ({ queue }: { readonly queue: string }) => (
  <Link to="/queues" search={{ queue }}>
    {queue}
  </Link>
)

export function Arguments({ args, kwargs }: Pick<HeldTaskView, 'args' | 'kwargs'>) {
  const text = [args, kwargs].filter((part) => part !== null && !['()', '[]', '{}'].includes(part)).join(' ')
  if (text === '') return null
  return (
    <code className={styles['arguments']} title={text}>
      {text}
    </code>
  )
}

export function UnreachableBrokers({ brokers }: { readonly brokers: readonly BrokerView[] }) {
  const { t } = useTranslation('fleet')
  return brokers
    .filter(({ reachable }) => !reachable)
    .map(({ broker }) => (
      <Note key={broker} tone="warn">
        {t(`unreachable.${broker}`)}
      </Note>
    ))
}
