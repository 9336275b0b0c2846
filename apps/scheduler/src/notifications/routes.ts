import {
  notificationPageSchema,
  notificationParamsSchema,
  notificationQuerySchema,
  notificationSchema,
  notificationTargetListSchema,
  notificationTargetParamsSchema,
  notificationTestSchema,
  type NotificationView,
} from '@celeriac/contracts'
import { AppError, type NotificationRecord, type Store } from '@celeriac/core'
import { isoOf, isoOrNull } from '@celeriac/runtime'
import { given, pageView } from '../http/page-view.ts'
import { defineRoute, type Route } from '../http/route.ts'
import type { Notifier } from './notifier.ts'

export interface NotificationDeps {
  readonly store: Store
  readonly notifier: Pick<Notifier, 'targets' | 'test'>
}

const exampleNotification = {
  id: '7c0e5a52-3b1f-4d0c-9a67-2f4be1d0c8a3',
  run_id: '01a1fc1c-c625-74b9-83de-9685714d747d',
  dag: 'first',
  event: 'failure',
  target: 'on-call',
  state: 'pending',
  attempts: 1,
  error: 'the receiver answered 503',
  created_at: '2026-11-21T02:00:41.120Z',
  next_attempt_at: '2026-11-21T02:00:47.031Z',
  finished_at: null,
}

export const notificationRoutes: readonly Route<NotificationDeps>[] = [
  defineRoute('GET /api/v1/notifications', {
    operationId: 'listNotifications',
    reads: 'filtered',
    summary: 'Lists notifications and their delivery status, newest first.',
    access: 'viewer',
    query: notificationQuerySchema,
    answers: { 200: { description: 'A page of notifications', schema: notificationPageSchema } },
    examples: { NotificationPage: { items: [exampleNotification], next_cursor: null } },
    async handle({ query: { run_id: runId, ...query } }, { store }) {
      const page = await store.listNotifications(given({ runId, ...query }))
      return { status: 200, body: pageView(page, notificationView) }
    },
  }),
  defineRoute('POST /api/v1/notifications/{id}/resend', {
    operationId: 'resendNotification',
    summary: 'Resends a notification now, under the same id, whatever its state.',
    access: 'admin',
    ownership: 'admin',
    audit: { action: 'notify.resend', text: 'a notification was resent manually', target: ({ id }) => id },
    params: notificationParamsSchema,
    answers: { 202: { description: 'It is pending', schema: notificationSchema } },
    errors: ['NOT_FOUND_NOTIFICATION'],
    examples: { Notification: exampleNotification },
    async handle({ params: { id } }, { store }) {
      const found = await store.resendNotification(id)
      if (found === null)
        throw new AppError('NOT_FOUND_NOTIFICATION', 'there is no such notification', { details: { id } })
      return { status: 202, body: notificationView(found) }
    },
  }),
  defineRoute('GET /api/v1/notification-targets', {
    operationId: 'listNotificationTargets',
    reads: 'shared',
    summary: 'Lists the targets that documents can use, without their addresses and secrets.',
    access: 'viewer',
    answers: { 200: { description: 'All targets', schema: notificationTargetListSchema } },
    examples: {
      NotificationTargetList: { items: [{ name: 'on-call', kind: 'webhook', on: ['failure', 'deadline'] }] },
    },
    handle: (_request, { notifier }) => ({ status: 200, body: { items: [...notifier.targets] } }),
  }),
  defineRoute('POST /api/v1/notification-targets/{name}/test', {
    operationId: 'testNotificationTarget',
    summary: 'Sends a test message to a target, once, and waits up to 20 s for the outcome.',
    access: 'admin',
    ownership: 'admin',
    audit: { action: 'notify.test', text: 'a test message was sent to a target', target: ({ name }) => name },
    params: notificationTargetParamsSchema,
    answers: { 200: { description: 'Whether it was delivered', schema: notificationTestSchema } },
    errors: ['NOT_FOUND_NOTIFICATION'],
    examples: { NotificationTest: { target: 'on-call', is_delivered: true, error: null } },
    async handle({ params: { name } }, { notifier }) {
      const refusal = await notifier.test(name)
      return {
        status: 200,
        body: { target: name, is_delivered: refusal === null, error: refusal?.error ?? null },
      }
    },
  }),
]

const notificationView = (record: NotificationRecord): NotificationView => ({
  id: record.id,
  run_id: record.runId,
  dag: record.run.dag,
  event: record.event,
  target: record.target,
  state: record.state,
  attempts: record.attempts,
  error: record.error,
  created_at: isoOf(record.createdAt),
  next_attempt_at: isoOrNull(record.nextAttemptAt),
  finished_at: isoOrNull(record.finishedAt),
})
