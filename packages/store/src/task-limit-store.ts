import {
  lineTiming,
  type LeaseAnswer,
  type LimitRecord,
  type LineAnswer,
  type LinedCall,
  type TaskLineStore,
} from '@celeriac/core'
import { bindOperations } from './bind-operations.ts'
import type { Database, Statement } from './database.ts'
import { openUsable } from './migration/migrate.ts'
import { watchSnapshots } from './old-snapshot.ts'
import { PgDatabase, type PgDatabaseOptions } from './pg-database.ts'

// These functions are in rules/task-limits.sql.
const acquireLease: Statement = {
  name: 'acquire_task_lease',
  text: `
    select is_granted as "isGranted", grant_count as grants
    from acquire_task_lease($1::text, $2::text, $3::int, $4::float8)`,
}

const takeTurn: Statement = {
  name: 'take_task_turn',
  text: `select take_task_turn($1::text, $2::float8, $3::float8) as "waitMs"`,
}

const holdKey: Statement = { name: 'hold_task_key', text: 'select hold_task_key($1::text, $2::float8)' }

const releaseLease: Statement = {
  name: 'release_task_lease',
  text: `update task_limits set leases = leases - $2::text where key = $1`,
}

const readRecord: Statement = {
  name: 'read_task_limit_record',
  text: `
    select t.value, t.version, date_part('epoch', clock_timestamp()) * 1000 as now
    from (select 1) one left join task_limits t on t.key = $1 and t.expires_at > now()`,
}

const createRecord: Statement = {
  name: 'create_task_limit_record',
  text: `
    insert into task_limits as t (key, value, version, expires_at)
    values ($1, $2, gen_random_uuid()::text, now() + $3::float8 * interval '1 millisecond')
    on conflict (key) do update set value = excluded.value, version = excluded.version, expires_at = excluded.expires_at
    where t.expires_at <= now()
    returning 1`,
}

const replaceRecord: Statement = {
  name: 'replace_task_limit_record',
  text: `
    update task_limits
    set value = $2, version = gen_random_uuid()::text, expires_at = now() + $3::float8 * interval '1 millisecond'
    where key = $1 and version = $4 and expires_at > now()
    returning 1`,
}

// `skip locked`: a row that is being written gets a new expiry, and two workers do not wait for each other.
const removeExpired: Statement = {
  name: 'remove_expired_task_limits',
  text: `
    delete from task_limits where key = any(array(
      select key from task_limits where expires_at < now() order by expires_at limit $1 for update skip locked
    )) returning 1`,
}

// The functions of the lines are in rules/task-lines.sql and rules/task-line-claims.sql.
const exchangeCalls: Statement = {
  name: 'exchange_task_calls',
  text: `select exchange_task_calls($1::jsonb, '${JSON.stringify(lineTiming)}') as answer`,
}

const wakeCalls: Statement = { name: 'wake_task_calls', text: 'select wake_task_calls($1::text[]) as count' }

const readCalls: Statement = {
  name: '',
  text: `
    select queue, line, note, message, holder is not null and state <> 'reviewed' as "isClaimed" from task_line_calls
    where id >= $1::text and id < $1 || chr(127) order by id limit 20`,
}

const countCalls: Statement = { name: 'count_task_calls', text: 'select count_task_calls($1::text) as count' }

const purgeCalls: Statement = {
  name: 'purge_task_calls',
  text: 'select purged as count, last_id as "lastId" from purge_task_calls($1::text, $2::text)',
}

interface Counted {
  readonly count: number
}

/** Task limits on PostgreSQL, over connections of their own. `start` needs a migrated database. */
export const createPgTaskLimitStore = (options: PgDatabaseOptions): TaskLineStore =>
  bindOperations<Omit<Required<TaskLineStore>, 'checkCopies' | 'watchCalls'>>(new PgDatabase(options), {
    start: (database) => openUsable(database),
    stop: (database) => database.close(),
    acquireLease: async (database, { key, holder, max, leaseMs }) =>
      onlyRow(await database.call<LeaseAnswer>(acquireLease, [key, holder, max, leaseMs])),
    releaseLease: async (database, { key, holder }) =>
      void (await database.call(releaseLease, [key, holder])),
    takeTurn: async (database, { key, intervalMs, withinMs }) =>
      onlyRow(await database.call<{ readonly waitMs: number }>(takeTurn, [key, intervalMs, withinMs])).waitMs,
    holdKey: async (database, { key, holdMs }) => void (await database.call(holdKey, [key, holdMs])),
    readRecord: async (database, key) => onlyRow(await database.call<LimitRecord>(readRecord, [key])),
    swapRecord: async (database, { key, expected, value, keepMs }) => {
      const written = await (expected === null
        ? database.call(createRecord, [key, value, keepMs])
        : database.call(replaceRecord, [key, value, keepMs, expected]))
      return written.length > 0
    },
    removeExpired: createCleanUp(options),
    exchangeCalls: async (database, exchange) =>
      onlyRow(await database.call<{ readonly answer: LineAnswer }>(exchangeCalls, [JSON.stringify(exchange)]))
        .answer,
    wakeCalls: async (database, prefixes) =>
      onlyRow(await database.call<Counted>(wakeCalls, [prefixes])).count,
    readCalls: (database, prefix) => database.call<LinedCall>(readCalls, [prefix]),
    countCalls: async (database, queue) => onlyRow(await database.call<Counted>(countCalls, [queue])).count,
    purgeCalls: async (database, queue) => {
      let total = 0
      for (let after: string | null = ''; after !== null;) {
        const batch: Counted & { readonly lastId: string | null } = onlyRow(
          await database.call(purgeCalls, [queue, after]),
        )
        total += batch.count
        after = batch.lastId
      }
      return total
    },
  })

/** Workers clean up every minute, which is also often enough to look for old snapshots. */
function createCleanUp({
  logger,
}: PgDatabaseOptions): (database: Database, limit: number) => Promise<number> {
  const checkSnapshots = watchSnapshots(logger)
  return async (database, limit) => {
    const { length } = await database.call(removeExpired, [limit])
    if (length < limit) await checkSnapshots(database)
    return length
  }
}

function onlyRow<Row>([row]: readonly Row[]): Row {
  if (row === undefined) throw new TypeError('the statement returned no row')
  return row
}
