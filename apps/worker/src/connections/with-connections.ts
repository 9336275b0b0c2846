import { describeReservation, isAllowed, type Executor, type JsonObject } from '@celeriac/core'
import type { Connections } from './connections-setting.ts'
import { withMasking } from './with-masking.ts'

/** The named connections that this worker has, as Python reads them. */
export const selectConnections = (connections: Connections, names: readonly string[]): JsonObject =>
  Object.fromEntries(
    Object.entries(connections)
      .filter(([name]) => names.includes(name))
      .map(([name, { allowList: _checked, ...connection }]) => [name, connection]),
  )

/** Makes the executor give each attempt the connections that it names, and mask what comes back. */
export function withConnections<E extends Executor>(executor: E, connections: Connections): E {
  const runPlainly = executor.run.bind(executor)
  const run: Executor['run'] = (attempt, listener) => {
    const names = attempt.connectionNames
    // This comes before Python looks into the cache, so a hit needs the same right as the query.
    for (const name of names ?? []) {
      const allowList = connections[name]?.allowList
      if (allowList === undefined || isAllowed(allowList, attempt.owner)) continue
      const failure = {
        code: 'TASK_INVALID_PARAMS',
        message: describeReservation(name, allowList, attempt.owner),
      } as const
      return {
        attemptId: attempt.attemptId,
        outcome: Promise.resolve({ status: 'failed', failure, retryable: false }),
      }
    }
    return runPlainly(
      names ? { ...attempt, connections: selectConnections(connections, names) } : attempt,
      listener,
    )
  }
  return withMasking(Object.assign(executor, { run }), connections)
}
