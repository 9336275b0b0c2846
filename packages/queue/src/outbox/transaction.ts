import type { MarkedTransaction } from '@celeriac/core'

/** A `pg` client on which a transaction has begun, or the transaction that drizzle passes to its callback. */
export type Transaction =
  { query(text: string, values: string[]): Promise<unknown> } | { execute: unknown; rollback(): never }

type Rows = readonly { readonly id: string }[]

/**
 * Notes which transaction a call belongs to. The statement must be queued before anything is awaited: by the time the call
 * is ready to be inserted, the transaction may have been rolled back and its connection given to another.
 */
export function markTransaction(client: Transaction): MarkedTransaction {
  // This clock never goes back, and is the same for all applications that share the transaction.
  const serial = Math.round(performance.now() * 1_000)
  // The setting reverts when a savepoint is rolled back, while the transaction's id stays.
  const text = `select txid_current()::text as id, set_config('celeriac.last_call', '${serial}', true)`
  // A program without types may pass anything. The outbox refuses that later.
  const given = Object(client) as { execute?: unknown; query?: unknown }
  const run = given.execute ?? given.query
  const ask = async (): Promise<string> => {
    if (typeof run !== 'function') return ''
    const answer = run.call(client, text) as Promise<Rows | { readonly rows: Rows }>
    // Drizzle runs a statement only once `then` is called, which `await` would do a moment later.
    return answer.then((rows) => ('rows' in rows ? rows.rows : rows)[0]?.id ?? '')
  }
  const id = ask()
  // The call may fail for another reason before anyone waits for this.
  id.catch(() => {})
  return { client, id, serial }
}
