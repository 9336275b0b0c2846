/** A worker keeps the results of a failed chord, so that retries of its members can finish it. */
import {
  failedPartOption,
  flowHeader,
  without,
  type CanvasStep,
  type CompletedChord,
  type ExceptionInfo,
  type SignatureDict,
  type TaskCall,
} from '@celeriac/celery'
import { readReplacedCalls } from '../canvas/replaced-calls.ts'
import type { ResultWriter } from '../worker/plain/settling/result-writer.ts'
import { ChordJournal } from './chord-journal.ts'
import { failReplacedCalls, listTaskIds, type FlowDeps } from './replaced-ends.ts'
import { resumedIdOf } from './retry/renew-result.ts'
import { canResume, renewFollowers } from './retry/retry-followers.ts'

type ReturnedPart = Extract<CanvasStep, { kind: 'return_part' }>

const notKept =
  'a retried member has succeeded, but the results of its chord were not kept; apply the chord again'

/** Keeps the results of a chord with failures. Gives it without them if their retries have all succeeded already. */
export async function keepResults(
  chord: CompletedChord,
  isSensitive: boolean,
  { history, clock }: FlowDeps,
  call: TaskCall,
): Promise<CompletedChord> {
  const { failures, policies } = history
  if (failures === null || !chord.parts.some(({ state }) => state === 'FAILURE') || !canResume(chord.body))
    return chord
  if (!policies.of(call.task).isRecorded) return chord
  const journal = new ChordJournal(failures.journal, chord.groupId)
  const progress = await failures.attempt(() => journal.end(chord, isSensitive, clock.now()))
  return typeof progress === 'object' ? { ...chord, ...progress } : chord
}

/** A replaced call is retried through the calls that failed, but a chain reports under the id of its last step. */
export async function noteCause(
  { part }: ReturnedPart,
  call: TaskCall,
  { history: { failures } }: FlowDeps,
): Promise<void> {
  if (part.state === 'FAILURE' && part.taskId !== call.id && flowHeader in call.headers)
    await failures?.attempt(() =>
      new ChordJournal(failures.journal, part.groupId).addCause(part.taskId, call.id),
    )
}

/** Ends the replaced calls that wait for the body, if these steps fail it. @throws Abandoned */
export async function failReplacedBody(
  { groupId, parts = [] }: Pick<CompletedChord, 'groupId'> & Partial<CompletedChord>,
  steps: readonly CanvasStep[],
  call: TaskCall,
  deps: FlowDeps,
): Promise<void> {
  const { failures } = deps.history
  for (const replaced of readReplacedCalls(call)) {
    const stored = steps.find((step) => step.kind === 'store' && step.taskId === replaced.id)
    if (stored?.kind !== 'store') continue
    const ids = parts.flatMap(({ state, taskId }) => (state === 'FAILURE' ? taskId : []))
    const causes = parts.some(({ state }) => state === 'REVOKED')
      ? null
      : ((await failures?.attempt(() => new ChordJournal(failures.journal, groupId).findCauses(ids))) ?? ids)
    const failure = { exception: stored.result as unknown as ExceptionInfo, traceback: null }
    await failReplacedCalls([replaced], call, { failure, causes, isPrivate: true }, deps)
  }
}

/**
 * Notes the end of a retried member. Resolves with the chord if this worker must now call its body. The body gets new ids,
 * because the old ones hold the failure. @throws Abandoned
 */
export async function addRetriedPart(
  { part, body: marked, isSensitive }: ReturnedPart,
  { rootId, queue }: { readonly rootId: string; readonly queue: string },
  { history, patience, writer, logger }: FlowDeps & { readonly writer: ResultWriter },
): Promise<CompletedChord | null> {
  if (part.state !== 'SUCCESS') return null
  const [groupId = '', partId = ''] = [marked.options[failedPartOption]].flat().map(String)
  const old = { ...marked, options: without(marked.options, failedPartOption) }
  const body = renewFollowers({ chord: old }, resumedIdOf(groupId))['chord'] as SignatureDict
  // The end is noted before the body fails. A failed body without that note was ended by a worker that keeps no results.
  const hasEnded = [...(await writer.find(listTaskIds([old]))).values()].some(
    ({ status }) => status === 'FAILURE',
  )
  const journal = history.failures && new ChordJournal(history.failures.journal, groupId)
  const progress = await patience.call(async () =>
    journal?.addResult(partId, part.result, isSensitive === true),
  )
  if (typeof progress === 'object') return { groupId, body, ...progress }
  const fields = { task_id: part.taskId, group_id: groupId }
  if (progress === 'waiting' || (progress === 'open' && !hasEnded)) {
    logger.info(fields, 'a retried member has succeeded; its chord waits for the others')
    return null
  }
  logger.error(fields, notKept)
  const [id = groupId] = listTaskIds([body])
  const unreached = { id, token: id, task: body.task, queue, nesting: 0 }
  await history.recordUnreached(unreached, rootId, { type: 'ChordError', message: notKept }, [])
  return null
}
