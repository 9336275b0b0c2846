/** What a notification says. It holds no parameters, tracebacks or logs, because it leaves the installation. */
import type { Instant, JsonObject, NotificationEvent, NotificationRecord, NotifiedRun } from '@celeriac/core'
import { isoOf, isoOrNull, hideSecrets } from '@celeriac/runtime'

export interface Notice {
  readonly id: string
  /** People read these two. */
  readonly subject: string
  readonly text: string
  /** Programs read this, in the form that Standard Webhooks recommends. */
  readonly payload: { readonly type: string; readonly timestamp: string; readonly data: JsonObject }
}

const wording: Readonly<Record<NotificationEvent, { readonly type: string; readonly verb: string }>> = {
  failure: { type: 'run.failed', verb: 'failed' },
  success: { type: 'run.succeeded', verb: 'succeeded' },
  deadline: { type: 'run.deadline_missed', verb: 'missed its deadline' },
}

export function noticeOf(
  { id, runId, event, run, createdAt }: NotificationRecord,
  publicUrl: string | null,
): Notice {
  if (run.firing !== undefined) return firingNotice({ id, runId, run, createdAt }, run.firing)
  const { type, verb } = wording[event]
  const operators = run.operators.map((each) => ({
    ...each,
    message: each.message && hideSecrets(each.message),
  }))
  const data = {
    run_id: runId,
    dag: run.dag,
    dag_version: run.dagVersion,
    state: run.state,
    submitted_by: run.submittedBy,
    is_partial: run.isPartial,
    ...(run.isBackfill && { is_backfill: true }),
    due_at: run.dueAt,
    created_at: isoOf(run.createdAt),
    finished_at: isoOrNull(run.finishedAt),
    operators,
    url: publicUrl === null ? null : `${publicUrl.replace(/\/$/, '')}/runs/${runId}`,
  }
  const what = `${run.isBackfill ? 'a backfill of ' : run.isPartial ? 'a part of ' : ''}${run.dag}`
  const due = run.dueAt === null ? '' : `Due:      ${run.dueAt}\n`
  const paragraphs = [
    `A run of ${what} (version ${run.dagVersion}) ${verb}.`,
    `Run:      ${runId}\nState:    ${run.state}\n${due}Accepted: ${data.created_at}\nFinished: ${data.finished_at ?? 'not yet'}`,
    ...operators.map(operatorText),
    ...(run.isBackfill && event === 'failure' ? [aboutBackfill] : []),
    data.url ?? `For more: celeriac explain ${runId}`,
  ]
  const payload = { type, timestamp: isoOf(createdAt), data }
  return { id, subject: `${what} ${verb}`, text: paragraphs.join('\n\n'), payload }
}

const aboutBackfill =
  'Further failures of this backfill are not notified. To list them, repeat the backfill command with --plan.'

function firingNotice(
  { id, runId, run, createdAt }: Pick<NotificationRecord, 'id' | 'runId' | 'run' | 'createdAt'>,
  { schedule, code, message }: NonNullable<NotifiedRun['firing']>,
): Notice {
  const error = { code, message: hideSecrets(message) }
  const data = { schedule, firing_id: runId, dag: run.dag, due_at: run.dueAt, error }
  const paragraphs = [
    `The schedule ${schedule} was due at ${run.dueAt} and could not start anything.`,
    `${error.message} (${code})`,
    `For more: celeriac schedules show ${schedule}`,
  ]
  const payload = { type: 'schedule.failed', timestamp: isoOf(createdAt), data }
  return { id, subject: `schedule ${schedule} failed`, text: paragraphs.join('\n\n'), payload }
}

const operatorText = ({ id, state, attempt, code, message }: NotifiedRun['operators'][number]): string =>
  `Operator ${id}: ${state}, attempt ${attempt}${message === null ? '' : `\n${message} (${code})`}`

export const testNotice = (id: string, target: string, now: Instant): Notice => ({
  id,
  subject: `test of the target ${target}`,
  text: `An administrator is testing the target ${target}. Notifications arrive here.`,
  payload: { type: 'target.test', timestamp: isoOf(now), data: { target } },
})
