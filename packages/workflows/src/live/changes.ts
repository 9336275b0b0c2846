/** The changes of runs and operator tasks as watchers are told of them: small, and each complete in itself. */
import type { OperatorChangeView, RunChangeView } from '@celeriac/contracts'
import type { ItemCounts, OperatorTask, PlanOperator, RunHead } from '@celeriac/core'
import { isoOrNull } from '@celeriac/runtime'
import { taskStateView } from '../runs/flow-views.ts'

/** Longer texts are cut: the whole is in the run itself. */
const longestText = 2_000

export const runChangeOf = (head: RunHead): RunChangeView => ({
  id: head.id,
  state: head.state,
  version: head.version,
  started_at: isoOrNull(head.startedAt),
  finished_at: isoOrNull(head.finishedAt),
  ...(head.stop?.isTimeout && { timed_out: true }),
})

export const operatorChangeOf = (
  operator: PlanOperator,
  task: OperatorTask,
  itemCounts?: ItemCounts,
): OperatorChangeView => ({
  id: operator.id,
  ...taskStateView(operator, task, itemCounts),
  error:
    task.error === null
      ? null
      : {
          code: task.error.code,
          message: cut(task.error.message),
          exc_type: task.error.excType ?? null,
        },
  progress: task.progress === null ? null : { ...task.progress, message: cut(task.progress.message) },
  metrics: { ...task.result?.metrics },
  skipped: task.result?.skipped ?? null,
  ...(task.result?.reuse && { reuse: task.result.reuse }),
})

const cut = (text: string): string => (text.length > longestText ? `${text.slice(0, longestText)}…` : text)
