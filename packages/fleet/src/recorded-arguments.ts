import type { HeldTaskView } from '@celeriac/contracts'
import type { Fleet } from './fleet.ts'

export interface Reader {
  readonly maySeeArguments: boolean
  /** The queues of the private teams that the reader is not in. */
  readonly hiddenQueues?: readonly string[] | undefined
}

type RecordedArguments = Pick<HeldTaskView, 'recorded' | 'args' | 'kwargs'>

/**
 * Looks up the arguments of calls in the task history, where they are masked as their tasks demand. Messages and workers'
 * replies hold them unmasked. Without the history or the database, no call counts as recorded.
 */
export async function loadRecordedArguments(
  ids: readonly string[],
  { maySeeArguments, hiddenQueues = [] }: Reader,
  { deps: { history } }: Fleet,
): Promise<(id: string | null) => RecordedArguments> {
  const found = ids.length === 0 ? [] : await history?.findCalls(ids).catch(() => [])
  const calls = new Map(found?.map((call) => [call.taskId, call]))
  return (id) => {
    const call = calls.get(id ?? '')
    const isHidden = call?.queue ? hiddenQueues.includes(call.queue) : hiddenQueues.length > 0
    const shown = maySeeArguments && !isHidden ? call : undefined
    return { recorded: call !== undefined, args: shown?.args ?? null, kwargs: shown?.kwargs ?? null }
  }
}
