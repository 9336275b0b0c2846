const notification = {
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

export const notificationExamples: Readonly<Record<string, unknown>> = {
  Notification: notification,
  NotificationPage: { items: [notification], next_cursor: null },
  NotificationTargetList: { items: [{ name: 'on-call', kind: 'webhook', on: ['failure', 'deadline'] }] },
  NotificationTest: { target: 'on-call', is_delivered: true, error: null },
}
