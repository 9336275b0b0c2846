const id = '5f0f3c0e-7a53-4b7e-9d0a-1c6a4f2e8b11'
const name = 'shop.charge'
const error = { type: 'ConnectionError', message: 'the payment provider is unreachable' }
const attempt = {
  attempt: 0,
  state: 'failed',
  worker: 'celery@web-1',
  sent_at: '2026-11-21T02:00:41.120Z',
  eta: null,
  started_at: '2026-11-21T02:00:41.131Z',
  finished_at: '2026-11-21T02:00:43.145Z',
  runtime_ms: 2014,
  reason: null,
}
const call = {
  id,
  name,
  queue: 'celery',
  ...attempt,
  changed_at: attempt.finished_at,
  source: 'record',
  args: '(1042,)',
  kwargs: "{'token': '***'}",
  tags: ['customer:42'],
  result: null,
  error,
  root_id: id,
  parent_id: null,
  group_id: null,
  retry_of: null,
  retried_as: null,
  revoked_at: null,
}
const traceback = `Traceback (most recent call last):\n  File "shop/tasks.py", line 12, in charge\n${error.type}: ${error.message}`
const retried = {
  id,
  name,
  outcome: 'retried',
  reason: null,
  message: null,
  retried_as: '01a1fc2e-51d0-7c3a-8e41-6b0d9f7a2c55',
}
const [since, until] = ['2026-11-20T03:00:00.000Z', '2026-11-21T03:00:00.000Z']
const counts = {
  waiting: 3,
  running: 1,
  retrying: 0,
  succeeded: 18_204,
  failed: 12,
  rejected: 0,
  revoked: 0,
  replaced: 0,
  ignored: 0,
}

export const taskCallExamples: Readonly<Record<string, unknown>> = {
  TaskCallSummary: call,
  TaskCallStep: {
    name: 'form:42',
    kind: 'waitFor',
    state: 'waiting',
    outcome: null,
    changed_at: '2026-11-02T09:00:00.000Z',
    due_at: '2026-11-09T09:00:00.000Z',
    child_ids: [],
    child_count: 0,
  },
  TaskCallPage: { items: [call], next_cursor: null, is_sampled: false },
  TaskCall: { ...call, attempts: [{ ...attempt, error: { ...error, traceback } }], relatives: [] },
  TaskStats: {
    since,
    until,
    items: [{ name, from: since, counts, runtime_ms: { p50: 180, p95: 640, max: 2014 }, mean_wait_ms: 11 }],
  },
  CallTask: { name, args: [1042], kwargs: { currency: 'EUR' }, countdown_s: 60 },
  SentTaskCall: { id, name, queue: 'celery' },
  RetryTaskCall: { args: [1042], kwargs: { currency: 'EUR' } },
  RetryTaskCalls: { filter: { name, error: error.type, since } },
  RevokeTaskCalls: { ids: [id], terminate: true },
  TaskCallOutcome: retried,
  TaskChangeList: {
    items: [
      {
        id: '01a1fc1c-c625-74b9-83de-9685714d747e',
        action: 'retry',
        state: 'finished',
        started_at: until,
        started_by: 'admin token',
        may_stop: true,
        error: null,
        groups: [{ count: 1, calls: [retried] }],
      },
    ],
  },
  TaskCallChanges: { dry_run: false, matched: null, until, items: [retried], next_cursor: null },
}
