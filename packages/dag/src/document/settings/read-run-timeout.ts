import { show } from '../../values/show-value.ts'
import { parseTimeoutMs } from '../checks/operator-settings.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagSetting } from './dag-setting.ts'

/** Reads how long a whole run may take. */
export function readRunTimeout(settings: readonly DagSetting[], problems: ProblemList): number | null {
  let timeoutMs: number | null = null
  for (const { node, path } of settings) {
    const ms = parseTimeoutMs(node.value)
    if (ms === null) {
      const message = `timeout must be a duration of at most 365 days, such as 2h; got ${show(node.value)}`
      problems.add({ code: 'invalid_value', message, path })
    } else if (ms !== (timeoutMs ??= ms)) {
      const message = 'the document has timeout twice, at the top and under dag; keep one'
      problems.add({ code: 'duplicate_key', message, path, atKey: true })
    }
  }
  return timeoutMs
}
