import type { ErrorCode } from '@celeriac/core'
import type { Database } from './database.ts'
import { toStoreError } from './store-error.ts'

/** The methods of a port as functions that take the database first. The compiler names any that is missing. */
type Operations<Port> = {
  readonly [Name in keyof Port]: Port[Name] extends (...args: infer Args) => infer Result
    ? (database: Database, ...args: Args) => Result
    : never
}

/** One finished call of a port, for metrics. */
export interface OperationReport<Port> {
  readonly operation: keyof Port
  readonly outcome: 'ok' | ErrorCode
  readonly durationMs: number
}

/** Makes a port of its operations. Whatever one of them throws leaves as an AppError, and each call is reported. */
export function bindOperations<Port>(
  database: Database,
  operations: Operations<Port>,
  onOperation?: (report: OperationReport<Port>) => void,
): Port {
  async function call(operation: keyof Port, ...args: unknown[]): Promise<unknown> {
    const startedAt = performance.now()
    let outcome: 'ok' | ErrorCode = 'ok'
    try {
      return await operations[operation](database, ...args)
    } catch (thrown) {
      const error = toStoreError(thrown)
      outcome = error.code
      throw error
    } finally {
      onOperation?.({ operation, outcome, durationMs: performance.now() - startedAt })
    }
  }
  const names = Object.keys(operations) as (keyof Port)[]
  return Object.fromEntries(names.map((name) => [name, call.bind(null, name)])) as Port
}
