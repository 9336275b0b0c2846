import type { FoundWaits, JournalContents, StoredFailure, TaskJournalStore } from '@celeriac/core'
import { bindOperations } from './bind-operations.ts'
import type { Database, Statement } from './database.ts'
import { openUsable } from './migration/migrate.ts'
import { PgDatabase, type PgDatabaseOptions } from './pg-database.ts'

const now = `floor(date_part('epoch', statement_timestamp()) * 1000)`
const isKept = `(j.queue is not null or j.expires_ms > ${now})`

// The functions are in rules/task-journals.sql.
const writeJournals: Statement = {
  name: 'write_task_journals',
  text: 'select write_task_journals($1::text, $2::jsonb) as answer',
}

// A statement without a name is planned each time. A plan from when the table was empty would scan it.
const readJournals: Statement = {
  name: '',
  text: `
    select ${now} as now, read_task_journal(j.key) as entries, j.queue is not null as "isWaiting"
    from unnest($2::text[]) with ordinality k (key, n) left join task_journals j on j.key = $1::text || k.key and ${isKept}
    order by k.n`,
}

const findJournals: Statement = {
  name: '',
  text: `
    select array(
      select substr(key, length($1::text) + 1) from task_journals j
      where key >= $1 || $2::text and key < $1 || $2 || chr(127) and ${isKept} order by key
    ) as answer`,
}

const findWaits: Statement = {
  name: '',
  text: `
    select substr(j.key, length($1::text) + 1) as key, substr(queue, length($1) + 1) as queue, due_ms as "dueAt", message
    from task_journals j
    where j.key >= $1 || $2::text and j.key < $1 || $2 || chr(127) and j.key > $1 || $3::text and j.queue is not null
    order by j.key limit $4`,
}

const wakeJournals: Statement = {
  name: '',
  text: `
    update task_journals set is_woken = true, due_ms = case when queue is not null then least(due_ms, ${now}) end
    where key = any(array(
      select j.key from unnest($2::text[]) p join task_journals j on j.key >= $1::text || p and j.key < $1 || p || chr(127)
      order by j.key for update of j))`,
}

const takeDueCalls: Statement = {
  name: 'take_due_task_calls',
  text: 'select take_due_task_calls($1::text, $2::text, $3::int, $4::float8) as answer',
}

const countWaits: Statement = {
  name: '',
  text: `
    select jsonb_build_object(
      'waiting', count(*) filter (where due_ms > (select ${now})), 'due', count(*) filter (where due_ms <= (select ${now})),
      'inLine', count(*) filter (where is_in_line)) as answer
    from task_journals where queue = $1`,
}

const purgeWaits: Statement = {
  name: '',
  text: `
    select delete_task_journals(array(
      select key from task_journals where queue = $1 order by key limit $2 for update)) as answer`,
}

const removeExpired: Statement = {
  name: '',
  text: `
    select delete_task_journals(array(
      select key from task_journals where sweep_ms <= ${now} + 60000 and expires_ms <= ${now}
      order by sweep_ms limit $1 for update skip locked)) as answer`,
}

const addFailures: Statement = {
  name: 'add_task_failures',
  text: 'select add_task_failures($1::text, $2::jsonb, $3::int, $4::float8)',
}

const listFailures: Statement = {
  name: '',
  text: `
    select key, call_id as "callId", task, at_ms as at, value from task_failures
    where scope = $1 and ($2::text is null or task = $2) and ($3::text is null or call_id = $3) and at_ms >= $4
      and ($5::float8 is null or (at_ms, key) < ($5, $6::text))
    order by at_ms desc, key desc limit $7`,
}

const removeFailure: Statement = {
  name: '',
  text: 'delete from task_failures where scope = $1 and key = $2 returning 1',
}

const countFailures: Statement = {
  name: 'count_task_failures',
  text: `
    select jsonb_build_object(
      'kept', count(*), 'dropped', coalesce((select dropped from task_failure_drops where scope = $1), 0)) as answer
    from task_failures where scope = $1`,
}

async function ask<Answer>(database: Database, statement: Statement, ...params: unknown[]): Promise<Answer> {
  const [row] = await database.call<{ readonly answer: Answer }>(statement, params)
  if (row === undefined) throw new TypeError('the statement returned no row')
  return row.answer
}

/** Journals on PostgreSQL, over connections of their own. `start` needs a migrated database. */
export function createPgTaskJournalStore(options: PgDatabaseOptions, prefix: string): TaskJournalStore {
  const scope = `${prefix} `
  return bindOperations<Omit<TaskJournalStore, 'watchWaits'>>(new PgDatabase(options), {
    start: (database) => openUsable(database),
    stop: (database) => database.close(),
    writeJournals: (database, writes) => ask(database, writeJournals, scope, JSON.stringify(writes)),
    readJournals: (database, keys) => database.call<JournalContents>(readJournals, [scope, keys]),
    findJournals: (database, start) => ask(database, findJournals, scope, start),
    findWaits: async (database, start, after, limit) => {
      const waits = await database.call<FoundWaits['waits'][number]>(findWaits, [scope, start, after, limit])
      return { waits, next: waits[limit - 1]?.key ?? null }
    },
    wakeJournals: async (database, prefixes) => void (await database.call(wakeJournals, [scope, prefixes])),
    takeDueCalls: (database, queue, limit, leaseMs) =>
      ask(database, takeDueCalls, scope, queue, limit, leaseMs),
    countWaits: (database, queue) => ask(database, countWaits, scope + queue),
    purgeWaits: (database, queue, limit) => ask(database, purgeWaits, scope + queue, limit),
    removeExpired: (database, limit) => ask(database, removeExpired, limit),
    addFailures: async (database, failures, { max, keepMs }) =>
      void (await database.call(addFailures, [scope, JSON.stringify(failures), max, keepMs])),
    listFailures: (database, { task, callId, since = 0, before, limit }) =>
      database.call<StoredFailure>(listFailures, [
        scope,
        task,
        callId,
        since,
        before?.at,
        before?.key,
        limit,
      ]),
    removeFailure: async (database, key) => (await database.call(removeFailure, [scope, key])).length > 0,
    countFailures: (database) => ask(database, countFailures, scope),
  })
}
