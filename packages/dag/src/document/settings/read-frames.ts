import type { PlanOperator } from '@celeriac/core'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagSetting } from './dag-setting.ts'

export type Frames = 'pandas' | 'plain'

/** Another value is only a warning, because registered documents may have any. */
export function readFrames(setting: DagSetting | undefined, problems: ProblemList): Frames | null {
  if (setting === undefined) return null
  const { value } = setting.node
  if (value === 'pandas' || value === 'plain') return value
  const message = `frames must be pandas or plain, got ${show(value)}; it is ignored`
  problems.add({ code: 'ignored_key', message, path: setting.path, atKey: true })
  return null
}

/** Gives the DAG's `frames` to each Python operator that has none of its own. */
export const withFrames = (operators: readonly PlanOperator[], frames: Frames | null): PlanOperator[] =>
  operators.map((operator) =>
    frames !== null && operator.algoName === pythonStepAlgorithm && operator.params['frames'] == null
      ? { ...operator, params: { ...operator.params, frames } }
      : operator,
  )
