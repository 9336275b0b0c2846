import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagSetting } from './dag-setting.ts'

/** Whether `table_files` is `on_demand`. */
export function readTableFiles(setting: DagSetting | undefined, problems: ProblemList): boolean {
  if (setting === undefined) return false
  const { value } = setting.node
  if (value === 'always' || value === 'on_demand') return value === 'on_demand'
  const message = `table_files must be always or on_demand, got ${show(value)}`
  problems.add({ code: 'invalid_value', message, path: setting.path })
  return false
}
