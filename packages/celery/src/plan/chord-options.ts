/** Options that Celeriac puts on the body of a chord. Python workers pass them on, but do not obey them. */
import { chainNode, taskNode, withOptions, type Node } from '../canvas/node.ts'
import type { TaskValue } from '../protocol/task-value.ts'
import { toTaskError } from '../result/exception-info.ts'
import type { ChordPart, ExceptionInfo } from '../result/task-meta.ts'

const settledOption = 'celeriac_settled'

/** A retried member's copy of the body holds `[group id, task id]` of the failed part that the member makes up for. */
export const failedPartOption = 'celeriac_failed_part'

/** Only a task is marked, because a composite would hand the option down to the bodies of its own chords. */
export function markSettled(body: Node): Node {
  if (body.kind === 'task') return withOptions(body, { [settledOption]: true })
  return chainNode([markSettled(taskNode('celery.accumulate', { kwargs: { index: 0 } })), body])
}

/** Tells whether the body takes the outcomes of all members, failures among them. */
export const isSettled = (body: Node | undefined): boolean =>
  body?.kind === 'chain' ? isSettled(body.steps[0]) : body?.options[settledOption] === true

/** Turns any part into a success whose result has the form of `Promise.allSettled`. */
export const settlePart = (part: ChordPart): ChordPart => ({
  ...part,
  state: 'SUCCESS',
  result: describeOutcome(part),
})

function describeOutcome({ state, result }: ChordPart): TaskValue {
  if (state === 'SUCCESS') return { status: 'fulfilled', value: result }
  const { excType: type, message } = toTaskError(result as unknown as ExceptionInfo, null)
  return { status: 'rejected', reason: { type, message } }
}
