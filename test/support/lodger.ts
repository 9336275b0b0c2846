import type { JsonObject } from '@celeriac/core'
import { join } from 'node:path'

/** For CELERIAC_ALGORITHMS_DIR. It holds `algo_local_lodger`, which stays until a file appears. */
export const lodgerDir = join(import.meta.dirname, 'algorithms')

/** A document of independent lodgers without retries, from their parameters by operator id. */
export const lodgers = (
  operators: Readonly<Record<string, JsonObject>>,
  algoName = 'algo_local_lodger',
): string =>
  JSON.stringify({
    name: 'lodgers',
    dag: {
      operator_list: Object.keys(operators),
      operator_rels: {},
      operator_details: Object.fromEntries(
        Object.entries(operators).map(([id, params]) => [id, { algo_name: algoName, params }]),
      ),
    },
  })

/** Signals processes in this order. Some of them may have ended by the time of their turn. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}
