import { show } from '../../values/show-value.ts'
import { parseTimeoutMs } from '../checks/operator-settings.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagSetting } from './dag-setting.ts'

/**
 * Reads how long a whole run may take. A fault is only a warning unless the document `usesWorkflowSyntax`, because
 * registered documents may hold anything under this key.
 */
export function readRunTimeout(
  settings: readonly DagSetting[],
  isWorkflow: boolean,
  problems: ProblemList,
): number | null {
  let timeoutMs: number | null = null
  for (const { node, path } of settings) {
    const ms = parseTimeoutMs(node.value)
    if (ms === null) {
      const rule = `must be a duration of at most 365 days, such as 2h; got ${show(node.value)}`
      const message = isWorkflow ? `timeout ${rule}` : `timeout is ignored: it ${rule}`
      problems.add({ code: isWorkflow ? 'invalid_value' : 'ignored_key', message, path })
    } else if (ms !== (timeoutMs ??= ms)) {
      const message = 'the document has two timeouts, at the top and under dag; keep one'
      problems.add({ code: 'duplicate_key', message, path, atKey: true })
    }
  }
  return timeoutMs
}
