import type { WorkerSummaryView, WorkerView } from '@celeriac/contracts/http'
import type { Io } from '../io.ts'
import { localTime } from './duration.ts'
import { legible } from './legible.ts'
import { offerLines } from './offer-table.ts'
import { renderTable } from './table.ts'

const pauseNotice = ({ name, paused }: WorkerView): readonly string[] =>
  paused === undefined ? [] : ['', `${legible(name)} is not accepting operators:`, `  ${legible(paused)}`]

export function workerLines(workers: readonly WorkerView[], emptyText: string, io: Io): string[] {
  const table = renderTable<WorkerView>(
    [
      { title: 'worker', value: (worker) => worker.name, shrinksTo: 12 },
      { title: 'queues', value: (worker) => worker.queues.join(' '), shrinksTo: 8 },
      {
        title: 'running',
        align: 'right',
        value: ({ active, concurrency }) => `${active ?? '?'}/${concurrency ?? '?'}`,
      },
      { title: 'done', align: 'right', value: (worker) => String(worker.processed ?? '') },
      { title: 'seen', value: (worker) => localTime(worker.last_seen_at) },
    ],
    workers,
    io,
  )
  return [table || emptyText, ...offerLines(workers, io), ...workers.flatMap(pauseNotice)]
}

export function groupLines(summary: WorkerSummaryView, title: string, emptyText: string, io: Io): string[] {
  type Group = WorkerSummaryView['groups'][number]
  const { groups, group_count: count } = summary
  const table = renderTable<Group>(
    [
      { title, value: ({ name }) => name || '-', shrinksTo: 12 },
      ...(['workers', 'paused', 'set_aside', 'silent'] as const).map((field) => ({
        title: field.replace('_', ' '),
        align: 'right' as const,
        value: (group: Group) => String(group[field]),
      })),
      { title: 'running', align: 'right', value: ({ active, concurrency }) => `${active}/${concurrency}` },
    ],
    count > 1 ? [...groups, { ...summary, name: 'total' }] : groups,
    io,
  )
  return [
    table || emptyText,
    ...(count > groups.length ? [`${groups.length} of ${count} groups are shown`] : []),
  ]
}
