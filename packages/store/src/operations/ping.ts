import { AppError } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'
import { standbyMessage } from '../store-error.ts'

const statement: Statement = {
  name: 'ping_writable',
  // `on` in a hot standby as well, and where `default_transaction_read_only` makes every session read-only.
  text: `select current_setting('transaction_read_only') as read_only, pg_is_in_recovery() as is_standby`,
}

/** Resolves when the database answers and takes writes: one that can only be read is of no use to an engine. */
export const ping: Operation<'ping'> = (database) =>
  database.ask<{ read_only: string; is_standby: boolean }>(statement, ([row]) => {
    if (row?.read_only === 'on')
      throw new AppError('STORE_UNAVAILABLE', row.is_standby ? standbyMessage : 'the database is read-only')
  })
