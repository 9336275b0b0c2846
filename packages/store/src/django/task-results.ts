import {
  AppError,
  type DjangoResultRow,
  type DjangoResultStore,
  type DjangoResultVersion,
} from '@celeriac/core'
import type { Database, Statement } from '../database.ts'
import { sqlErrorOf } from '../sql-error.ts'

/** A method of the port as a function that takes the database first. */
export type DjangoOperation<Name extends keyof DjangoResultStore> = (
  database: Database,
  ...args: Parameters<DjangoResultStore[Name]>
) => ReturnType<DjangoResultStore[Name]>

export const finalStates = `('SUCCESS', 'FAILURE', 'REVOKED')`

const writtenFields = [
  'taskId',
  'status',
  'result',
  'traceback',
  'meta',
  'dateDone',
  'taskName',
  'worker',
  'taskArgs',
  'taskKwargs',
  'periodicTaskName',
  'hasStarted',
] as const

/**
 * Rows are written in key order, so that two batches wait for each other instead of deadlocking. An existing row supplies
 * its own id: the column has 32 bits, and a plain upsert would use up a number for every progress report.
 *
 * The time columns have a time zone whatever USE_TZ says, so an instant is right for both settings.
 */
export function prepareUpsert({ hasDateStarted }: { readonly hasDateStarted: boolean }): Statement {
  const ifStarted = (sql: string): string => (hasDateStarted ? sql : '')
  return {
    name: `django_store_results${ifStarted('_started')}`,
    text: `
      insert into django_celery_results_taskresult as r (
        id, task_id, status, content_type, content_encoding, result, traceback, meta, date_created, date_done,
        task_name, worker, task_args, task_kwargs, periodic_task_name ${ifStarted(', date_started')})
      select
        coalesce(
          (select id from django_celery_results_taskresult where task_id = u.task_id),
          nextval((select pg_get_serial_sequence('django_celery_results_taskresult', 'id')::regclass))),
        u.task_id, u.status, 'application/json', 'utf-8', u.result, u.traceback, u.meta,
        coalesce(u.date_done, now()), coalesce(u.date_done, now()),
        u.task_name, left(u.worker, 100), u.task_args, u.task_kwargs, left(u.periodic_task_name, 255)
        ${ifStarted(`, case when u.has_started then least(now(), u.date_done) end`)}
      from unnest(
        $1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::timestamptz[],
        $7::text[], $8::text[], $9::text[], $10::text[], $11::text[], $12::boolean[]
      ) as u(task_id, status, result, traceback, meta, date_done,
        task_name, worker, task_args, task_kwargs, periodic_task_name, has_started)
      order by u.task_id
      on conflict (task_id) do update set
        status = excluded.status,
        content_type = excluded.content_type,
        content_encoding = excluded.content_encoding,
        result = excluded.result,
        traceback = excluded.traceback,
        meta = excluded.meta,
        date_done = excluded.date_done,
        task_name = coalesce(excluded.task_name, r.task_name),
        worker = coalesce(excluded.worker, r.worker),
        task_args = coalesce(excluded.task_args, r.task_args),
        task_kwargs = coalesce(excluded.task_kwargs, r.task_kwargs),
        periodic_task_name = coalesce(excluded.periodic_task_name, r.periodic_task_name)
        ${ifStarted(', date_started = coalesce(excluded.date_started, r.date_started)')}
      where r.status not in ${finalStates}
        or (not $13 and r.status <> 'SUCCESS' and excluded.status in ${finalStates})`,
  }
}

export async function storeResults(
  database: Database,
  upsert: Statement,
  rows: readonly DjangoResultRow[],
  keepsFinal: boolean,
): Promise<void> {
  if (rows.length === 0) return
  try {
    await database.call(upsert, [
      ...writtenFields.map((field) => rows.map((row) => row[field] ?? null)),
      keepsFinal,
    ])
  } catch (cause) {
    if (sqlErrorOf(cause)?.sqlState !== '22001') throw cause
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      'django-celery-results stores at most 50 characters of a state, and by default 255 of a task id or name',
      { cause },
    )
  }
}

// Django keeps no version number, and date_done may repeat. The id of the writing transaction serves as one.
// `lateral … offset 0` makes the planner look up each task by its key.
const changed: Statement = {
  name: 'django_find_changed_results',
  text: `
    select r.* from unnest($1::text[], $2::bigint[]) as u(task_id, change)
    cross join lateral (
      select task_id as "taskId", status, content_type as "contentType", result, traceback, meta,
        task_name as "taskName", worker, xmin::text::float8 as change,
        to_char(date_done at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"+00:00"') as "dateDone"
      from django_celery_results_taskresult
      where task_id = u.task_id and xmin::text::bigint <> u.change offset 0
    ) r`,
}

export const findChangedResults: DjangoOperation<'findChangedResults'> = async (database, seen) =>
  seen.length === 0
    ? []
    : database.call<DjangoResultVersion>(changed, [
        seen.map(({ taskId }) => taskId),
        seen.map(({ change }) => change),
      ])

const remove: Statement = {
  name: 'django_delete_results',
  text: 'delete from django_celery_results_taskresult where task_id = any($1::text[])',
}

export const deleteResults: DjangoOperation<'deleteResults'> = async (database, taskIds) => {
  if (taskIds.length > 0) await database.call(remove, [taskIds])
}

const deleteOldest = (table: string): string => `
  delete from ${table} where id = any(array(
    select id from ${table} where date_done < now() - $1::float8 * interval '1 ms'
    order by date_done limit $2 for update skip locked
  )) returning 1`

const expired: Statement = {
  name: 'django_delete_expired',
  text: `
    with results as (${deleteOldest('django_celery_results_taskresult')}),
      groups as (${deleteOldest('django_celery_results_groupresult')})
    select (select count(*) from results)::int + (select count(*) from groups)::int as deleted`,
}

export const deleteExpired: DjangoOperation<'deleteExpired'> = async (database, { ageMs, limit }) => {
  const [row] = await database.call<{ readonly deleted: number }>(expired, [ageMs, limit])
  return row?.deleted ?? 0
}
