import { epochMs, epochMsOrNull } from '../../schema/columns.ts'
import { notifications } from '../../schema/index.ts'

export const notificationColumns = {
  id: notifications.id,
  runId: notifications.runId,
  event: notifications.event,
  target: notifications.target,
  run: notifications.run,
  state: notifications.state,
  attempts: notifications.attempts,
  error: notifications.error,
  createdAt: epochMs(notifications.createdAt),
  nextAttemptAt: epochMsOrNull(notifications.nextAttemptAt),
  finishedAt: epochMsOrNull(notifications.finishedAt),
}
