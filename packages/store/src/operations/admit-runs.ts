import type { Admitted } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'

/**
 * One call of the SQL function `admit_runs` (migrations/*_child_runs.sql). Slots are counted from the rows, under an
 * advisory lock that all calls share: two of them never give the same slot away. A process that dies at any moment
 * leaves a run admitted, which the engine's scan finds, or waiting, which the next call finds.
 *
 * Indexes: `runs_waiting`, empty at most times; `runs_active` and `runs_active_roots`; `runs_open` for the count of open runs.
 */
const statement: Statement = {
  name: 'admit_runs',
  text: `
    select admitted as runs, is_waiting as "isWaiting", active_runs as active, open_runs as open
    from admit_runs($1::int, $2::int, $3::int)`,
}

export const admitRuns: Operation<'admitRuns'> = async (database, request) => {
  const { maxActiveRuns, limit, countOpenTo } = request
  const [row] = await database.call<Admitted>(statement, [maxActiveRuns, limit, countOpenTo])
  if (row === undefined) throw new Error('a function returned nothing')
  return row
}
