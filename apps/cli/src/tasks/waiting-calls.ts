import type { TaskCallFilter, TaskCallPageView, TaskCallSummaryView } from '@celeriac/contracts/http'
import { toSummary as summarizeRecord } from '@celeriac/queue/failures'
import type { Celeriac, FoundCall } from '@celeriac/tasks'
import { usageFault } from '../cli-fault.ts'

/** Lists the durable calls in the application's journals, as the scheduler lists calls. The cursor counts the calls before it. */
export async function listWaiting(
  app: Pick<Celeriac, 'waiting'>,
  { name: task, queue, tag, ...others }: Omit<TaskCallFilter, 'state'>,
  limit: number,
  cursor = '0',
): Promise<TaskCallPageView> {
  if (Object.values(others).some((value) => value !== undefined))
    throw usageFault('without a scheduler, waiting calls can be selected only by --name, --queue and --tag')
  if (!/^\d+$/.test(cursor)) throw usageFault('--cursor takes the next_cursor of an earlier list')
  const items: TaskCallSummaryView[] = []
  let position = 0
  for await (const call of app.waiting({
    ...(task && { task }),
    ...(queue && { queue }),
    ...(tag && { tag }),
  })) {
    if (items.length >= limit) return { items, next_cursor: String(position) }
    if (position++ >= Number(cursor)) items.push(toSummary(call))
  }
  return { items, next_cursor: null }
}

const stepKinds: Readonly<Record<string, string>> = { event: 'waitFor', child: 'call' }

function toSummary({
  id,
  task: name,
  queue,
  retries,
  tags,
  dueAt,
  waitsFor,
}: FoundCall): TaskCallSummaryView {
  const at = Math.max(0, ...waitsFor.map(({ since }) => Number(since))) || Date.now()
  const record = { id, name: name ?? '', queue, retries: retries ?? 0, nesting: 0, at, eta: dueAt?.getTime() }
  const kinds = [...new Set(waitsFor.map(({ kind }) => stepKinds[kind] ?? kind))]
  const summary = summarizeRecord({ ...record, state: 'waiting', tags: [...tags] })
  return { ...summary, state: 'waiting', finished_at: null, error: null, waits_for: kinds }
}
