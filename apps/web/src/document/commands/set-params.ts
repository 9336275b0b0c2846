import type { JsonObject, JsonValue } from '@celeriac/core'
import { type DagDocument, paramsKey } from '../document.ts'
import { flowKindOf, withFlowField } from '../flow-operators.ts'
import { objectIn, withKey } from '../json.ts'
import { changeDetails } from './change-dag.ts'

export interface ParamChange {
  readonly id: string
  readonly name: string
  /** Undefined: the parameter is not given, its default counts. */
  readonly value: JsonValue | undefined
}

export const setParam = (document: DagDocument, { id, name, value }: ParamChange): DagDocument =>
  changeDetails(document, [id], (details) => {
    const flow = flowKindOf(details)
    if (flow !== null) return withFlowField(flow, details, name, value)
    const key = paramsKey(details)
    const params = objectIn(details[key])
    const next = withKey(params, name, value)
    return next === params ? details : withKey(details, key, next)
  })

/** What an operator has beside its parameters. A task has `task`, `args`, `kwargs` and `queue`. */
export type OperatorSetting =
  | 'retries'
  | 'retry_delay'
  | 'timeout'
  | 'on_timeout'
  | 'allow_failure'
  | 'for_each'
  | 'max_active'
  | 'trigger_rule'
  | 'when'
  | 'cache'
  | 'materialize'
  | 'sensitive'
  | 'silence'
  | 'lock'
  | 'pool'
  | 'priority'
  | 'executor'
  | 'platform'
  | 'resources'
  | 'conf'
  | 'cn_name'
  | 'algo_name'
  | 'task'
  | 'args'
  | 'kwargs'
  | 'queue'

export interface SettingChange {
  readonly ids: Iterable<string>
  readonly setting: OperatorSetting
  /** Undefined: not given. */
  readonly value: JsonValue | undefined
}

/** Sets the same setting of one or several operators. */
export const setSetting = (document: DagDocument, { ids, setting, value }: SettingChange): DagDocument =>
  changeDetails(document, ids, (details): JsonObject => withKey(details, setting, value))
