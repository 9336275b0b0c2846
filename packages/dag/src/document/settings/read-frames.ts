import type { DagPlan, JsonObject } from '@celeriac/core'
import { listOrNull, pythonStepAlgorithm } from '../../steps/python-step.ts'
import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagSetting } from './dag-setting.ts'

export type Frames = 'pandas' | 'plain'

export function readFrames(setting: DagSetting | undefined, problems: ProblemList): Frames | null {
  if (setting === undefined) return null
  const { value } = setting.node
  if (value === 'pandas' || value === 'plain') return value
  const message = `frames must be pandas or plain, got ${show(value)}`
  problems.add({ code: 'invalid_value', message, path: setting.path })
  return null
}

const hasPorts = ({ inputs, outputs }: JsonObject): boolean =>
  listOrNull(inputs)?.length !== 0 || listOrNull(outputs)?.length !== 0

/** The ids of the Python operators that have ports but no `frames`. Workers give those of a stored plan `plain` frames. */
export const listFrameless = ({ operators }: DagPlan): string[] =>
  operators.flatMap(({ id, algoName, params }) =>
    algoName === pythonStepAlgorithm && params['frames'] == null && hasPorts(params) ? id : [],
  )
