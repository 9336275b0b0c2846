import { maskedValue, type JsonObject } from '@celeriac/core'
import type { PlainTask } from '../plain-task.ts'
import type { TaskEnd } from './settlement.ts'
import { isUnread, type SettledEnd, type Settler, type UntoldEnd } from './settler.ts'

/** Lets Python settle a call that was refused, killed or lost. A call that another worker will get needs nothing. */
export async function reportEnd(
  settler: Settler,
  end: TaskEnd,
  { deliveries, call, startedAt, isAcknowledged, isWorkerStopping }: PlainTask,
  pid: number,
  limitS: number | null,
): Promise<SettledEnd> {
  const report = (reason: string, detail?: UntoldEnd['detail']): Promise<SettledEnd> =>
    settler.report(deliveries[0], {
      reason,
      detail,
      startedAt,
      pid,
      isAcknowledged,
      isUnread: isUnread(call),
    })
  if (end.kind === 'refused') return report(end.reason)
  if (end.kind === 'killed' && end.reason === 'time_limit') return report('time_limit', limitS)
  if (end.kind === 'killed' && end.reason === 'terminated')
    return report(startedAt === null ? 'revoked' : 'terminated')
  if (!isAcknowledged && (end.kind === 'killed' || isWorkerStopping))
    return {
      kind: 'settled',
      outcome: 'returned',
      acknowledgement: 'requeue',
      reason: null,
      events: [],
      shown: {},
    }
  return report('worker_lost', end.kind === 'lost' ? end.detail : 'the worker ended it')
}

/** The event of a sensitive call keeps only the type of its error. */
export const hideEvent = (fields: JsonObject, { shown }: SettledEnd): JsonObject => ({
  ...fields,
  ...('result' in fields && { result: maskedValue }),
  ...('exception' in fields && {
    exception: `${shown['exception_type']}('${maskedValue}')`,
    traceback: null,
  }),
})
