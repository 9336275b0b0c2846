import type { UnrecordedCalls } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { believedTime } from './call-conditions.ts'
import { toIndexKey } from './index-text.ts'

// A statement may change a row only once, so it takes one batch per worker.
const addCounts: Statement = {
  name: 'add_unrecorded_task_calls',
  text: `
    insert into unrecorded_task_calls as c (minute, name, queue, worker, latest_at, calls, batches)
    select date_trunc('minute', time), name, queue, worker, max(time), sum(count), array[hashtext(min(batch))]
    from json_to_recordset($1::json) as u(batch text, at float8, name text, queue text, worker text, count bigint),
      lateral (select ${believedTime('at')} as time) believed
    group by 1, 2, 3, 4 order by 1, 2, 3, 4
    on conflict (minute, name, queue, worker) do update set
      latest_at = greatest(c.latest_at, excluded.latest_at),
      calls = c.calls + excluded.calls,
      batches = c.batches || excluded.batches
    where not c.batches @> excluded.batches
    returning name, queue, worker`,
}

type CountKey = Pick<UnrecordedCalls, 'name' | 'queue' | 'worker'>
const keyOf = ({ name, queue, worker }: CountKey): string => [name, queue, worker].join('\0')

export const addUnrecordedCalls: Operation<'addUnrecordedCalls'> = async (database, counts) => {
  const rounds: Map<string, { readonly row: object; readonly given: UnrecordedCalls }>[] = []
  const batchesByWorker = new Map<string, string[]>()
  const seen = new Set<string>()
  for (const given of counts) {
    const { batchId, at, count, ...names } = given
    const [batch, name, queue, worker] = [batchId, names.name, names.queue, names.worker].map(toIndexKey) as [
      string,
      string,
      string,
      string,
    ]
    if (seen.size === seen.add([batch, name, queue, worker].join('\0')).size) continue
    const batches = batchesByWorker.get(worker) ?? []
    if (!batches.includes(batch)) batchesByWorker.set(worker, [...batches, batch])
    const round = batchesByWorker.get(worker)?.indexOf(batch) ?? 0
    const row = { batch, at, name, queue, worker, count }
    ;(rounds[round] ??= new Map()).set(keyOf(row), { row, given })
  }
  const added: UnrecordedCalls[] = []
  for (const round of rounds) {
    const rows = JSON.stringify(Array.from(round.values(), ({ row }) => row))
    const changed = await database.call<CountKey>(addCounts, [rows])
    added.push(...changed.flatMap((row) => round.get(keyOf(row))?.given ?? []))
  }
  return added
}

// The ten seconds allow for the difference between the clocks of caller and worker.
const resolveWaiting: Statement = {
  name: 'resolve_waiting_task_calls',
  text: `
    with sampled as (
      select name, queue, max(latest_at) as latest_at from unrecorded_task_calls
      where minute > now() - interval '1 day' group by name, queue
    ), deleted as (
      delete from task_calls where task_id = any(array(
        select c.task_id from sampled s cross join lateral (
          select task_id from task_calls
          where name = s.name and due_at <= least(s.latest_at + interval '10 s', now() - $1::float8 * interval '1 ms')
            and coalesce(queue, s.queue) = s.queue
          order by due_at limit $2 for update skip locked
        ) c limit $2
      )) returning task_id
    ), expired as (
      update task_calls set state = 'revoked', due_at = null, expires_at = null
      where not exists (select from deleted) and task_id = any(array(
        select task_id from task_calls where expires_at < now() - $1::float8 * interval '1 ms'
        order by expires_at limit $2 for update skip locked
      )) returning 1
    )
    select (select count(*) from deleted)::int + (select count(*) from expired)::int as resolved`,
}

export const resolveWaitingCalls: Operation<'resolveWaitingCalls'> = async (database, { quietMs, limit }) => {
  const [row] = await database.call<{ readonly resolved: number }>(resolveWaiting, [quietMs, limit])
  return row?.resolved ?? 0
}

const deleteCounts: Statement = {
  name: 'delete_unrecorded_task_calls',
  text: `
    with deleted as (
      delete from unrecorded_task_calls where ctid = any(array(
        select ctid from unrecorded_task_calls where minute < to_timestamp($1::float8 / 1000)
        order by minute limit $2 for update skip locked
      )) returning 1
    )
    select count(*)::int as deleted from deleted`,
}

export const deleteUnrecordedCalls: Operation<'deleteUnrecordedCalls'> = async (
  database,
  { before, limit },
) => {
  const [row] = await database.call<{ readonly deleted: number }>(deleteCounts, [before, limit])
  return row?.deleted ?? 0
}
