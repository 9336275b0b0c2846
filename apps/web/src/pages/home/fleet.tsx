import type { QueueView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Layers, Server, TriangleAlert } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useFormats } from '../../ui/format.tsx'
import styles from './home.module.css'

/** Messages between the services themselves: nothing that somebody could wait for. */
const isInner = ({ queue }: QueueView): boolean =>
  queue.includes('.events.') || queue.endsWith('.undelivered')

/** Whether there is anybody to do the work, and how much of it lies there. */
export function Fleet() {
  const { t } = useTranslation('runs')
  const { number } = useFormats()
  const workers = useRead(requests.listWorkers(), { everyMs: 5_000 })
  const queues = useRead(requests.listQueues(), { everyMs: 5_000 })
  const alive = workers.data?.items.filter((worker) => worker.alive) ?? []
  const sum = (of: 'active' | 'concurrency'): number =>
    alive.reduce((total, worker) => total + (worker[of] ?? 0), 0)
  const waiting = queues.data?.items.filter((queue) => !isInner(queue) && queue.messages > 0) ?? []
  const unheard = waiting.filter(({ consumers }) => consumers === 0)
  if (workers.data === undefined || queues.data === undefined) return null
  return (
    <div className={styles['fleet']}>
      <Link to="/workers" data-tone={alive.length === 0 ? 'bad' : undefined}>
        <Server size={18} aria-hidden />
        <strong>{t('home.workers', { count: alive.length })}</strong>
        <span>
          {alive.length === 0
            ? t('home.noWorkers')
            : t('home.slots', { active: sum('active'), all: sum('concurrency') })}
        </span>
      </Link>
      <Link to="/workers">
        <Layers size={18} aria-hidden />
        <strong>
          {t('home.waiting', { count: waiting.reduce((total, { messages }) => total + messages, 0) })}
        </strong>
        <span>
          {waiting.length === 0
            ? t('home.queuesEmpty')
            : waiting.map(({ queue, messages }) => `${queue}: ${number(messages)}`).join(', ')}
        </span>
      </Link>
      {unheard.length > 0 && (
        <Link to="/workers" data-tone="warn">
          <TriangleAlert size={18} aria-hidden />
          <strong>{t('home.unheard')}</strong>
          <span>{unheard.map(({ queue }) => queue).join(', ')}</span>
        </Link>
      )}
    </div>
  )
}
