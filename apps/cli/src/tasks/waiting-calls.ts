import type { TaskCallFilter, TaskCallPageView, TaskCallSummaryView } from '@celeriac/contracts/http'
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

const toSummary = ({ id, task, queue, retries, tags, dueAt, waitsFor }: FoundCall): TaskCallSummaryView => ({
  ...{
    worker: null,
    sent_at: null,
    started_at: null,
    finished_at: null,
    runtime_ms: null,
    reason: null,
    result: null,
  },
  ...{
    error: null,
    root_id: null,
    parent_id: null,
    group_id: null,
    retry_of: null,
    retried_as: null,
    revoked_at: null,
  },
  id,
  name: task,
  queue,
  attempt: retries ?? 0,
  state: 'waiting',
  eta: dueAt?.toISOString() ?? null,
  changed_at: new Date(
    Math.max(...waitsFor.map(({ since }) => Number(since)), 0) || Date.now(),
  ).toISOString(),
  source: 'record',
  args: null,
  kwargs: null,
  tags: [...tags],
  waits_for: [...new Set(waitsFor.map(({ kind }) => stepKinds[kind] ?? kind))],
})
