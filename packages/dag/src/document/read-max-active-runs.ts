import { show } from '../show-value.ts'
import type { DagSetting } from './dag-setting.ts'
import type { ProblemList } from './problem-list.ts'

/** More is as good as no limit, and fits the database. */
const most = 1_000_000

/** Runs of the DAG that may be active at a time. Null: the document sets no limit. */
export function readMaxActiveRuns(setting: DagSetting | undefined, problems: ProblemList): number | null {
  if (setting === undefined) return null
  const { value } = setting.node
  if (typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= most) return value
  const message = `max_active_runs must be a whole number from 1 to ${most}, got ${show(value)}`
  problems.add({ code: 'invalid_value', message, path: setting.path })
  return null
}
