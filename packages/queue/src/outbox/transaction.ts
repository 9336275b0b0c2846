import type { MarkedTransaction } from '@celeriac/core'

/**
 * A `pg` client on which a transaction has begun, or anything else with such a `query`, as TypeORM has it. Or the
 * transaction that Prisma, Drizzle, Kysely, Knex or postgres.js passes to its callback.
 */
export type Transaction =
  | { query(text: string, values: string[]): Promise<unknown> }
  | { execute: unknown; rollback(): never }
  | { readonly isTransaction: true; executeQuery: unknown }
  | { isCompleted(): boolean; raw: unknown }
  | { savepoint: unknown; unsafe: unknown }
  | { $queryRawUnsafe: unknown }

type Rows = readonly { readonly id: string }[]

/**
 * Notes which transaction a call belongs to. The statement must be queued before anything is awaited: by the time the call
 * is ready to be inserted, the transaction may have been rolled back and its connection given to another.
 */
export function markTransaction(transaction: Transaction): MarkedTransaction {
  const client = withQuery(transaction)
  // This clock never goes back, and is the same for all applications that share the transaction.
  const serial = Math.round(performance.now() * 1_000)
  // The setting reverts when a savepoint is rolled back, while the transaction's id stays.
  const text = `select txid_current()::text as id, set_config('celeriac.last_call', '${serial}', true)`
  // A program without types may pass anything. The outbox refuses that later.
  const given = Object(client) as { execute?: unknown; query?: unknown }
  const run = given.execute ?? given.query
  const ask = async (): Promise<string> => {
    if (typeof run !== 'function') return ''
    // Drizzle's `execute` takes no values.
    const answer = (run === given.query ? run.call(client, text, []) : run.call(client, text)) as Promise<
      Rows | { readonly rows: Rows }
    >
    // Drizzle and Prisma run a statement only once `then` is called, which `await` would do a moment later.
    return answer.then((rows) => ('rows' in rows ? rows.rows : rows)[0]?.id ?? '')
  }
  const id = ask()
  // The call may fail for another reason before anyone waits for this.
  id.catch(() => {})
  return { client, id, serial }
}

interface OtherClient {
  readonly isTransaction?: boolean
  readonly savepoint?: unknown
  readonly $queryRawUnsafe?: (text: string, ...values: readonly string[]) => unknown
  readonly executeQuery?: (query: object) => unknown
  readonly raw?: (text: string, values: readonly unknown[]) => unknown
  readonly unsafe?: (text: string, values: readonly string[]) => unknown
}

/** Gives the transactions of Prisma, Kysely, Knex and postgres.js the `query` of pg. Their pools stay as they are, and are refused. */
function withQuery(transaction: Transaction): object {
  const { isTransaction, savepoint, executeQuery, raw, unsafe, $queryRawUnsafe } = Object(
    transaction,
  ) as OtherClient
  const adapt = (run: (text: string, values: readonly string[]) => unknown): object => ({
    query: (text: string, values: readonly string[] = []) => run(text, values),
  })
  // Prisma comes first, because it has a property for each model, whatever its name.
  if ($queryRawUnsafe !== undefined)
    return adapt((text, values) => $queryRawUnsafe.call(transaction, text, ...values))
  if (isTransaction === true && executeQuery !== undefined)
    return adapt((sql, parameters) => {
      const query = { kind: 'RawNode', sqlFragments: [sql], parameters: [] }
      return executeQuery.call(transaction, { sql, parameters, query, queryId: { queryId: 'celeriac' } })
    })
  if (isTransaction === true && raw !== undefined)
    return adapt((text, values) => {
      const inOrder = [...text.matchAll(/\$(\d+)/g)].map(([, place]) => values[Number(place) - 1])
      return raw.call(transaction, text.replaceAll(/\$\d+/g, '?'), inOrder)
    })
  if (savepoint !== undefined && unsafe !== undefined)
    return adapt((text, values) => unsafe.call(transaction, text, values))
  return transaction
}
