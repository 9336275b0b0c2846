import type { Harness } from './api-harness.ts'
import { finishRun } from './finish-run.ts'
import type { RouteCase } from './route-cases.ts'

/** Ends a run of which the harness's target is told, and returns the ids of both. */
export async function finishNotifiedRun(
  api: Harness,
): Promise<{ otherRunId: string; notificationId: string }> {
  await api.store.setNotificationDefaults({
    failure: ['team'],
    success: ['team'],
    deadline: [],
    deadlineMs: null,
  })
  const otherRunId = await finishRun(api)
  const { body } = await api.call('GET', `/api/v1/notifications?run_id=${otherRunId}`)
  return { otherRunId, notificationId: body.items[0].id }
}

export const notificationRouteCases: Readonly<Record<string, RouteCase>> = {
  listNotifications: { good: () => ({ path: '/api/v1/notifications?state=pending', status: 200 }) },
  resendNotification: {
    good: ({ notificationId }) => ({ path: `/api/v1/notifications/${notificationId}/resend`, status: 202 }),
  },
  listNotificationTargets: { good: () => ({ path: '/api/v1/notification-targets', status: 200 }) },
  testNotificationTarget: { good: () => ({ path: '/api/v1/notification-targets/team/test', status: 200 }) },
}
