import type { CallReport } from '@celeriac/core'

/** An hour ago, so that the store believes the times. */
export const t0 = Math.floor(Date.now() / 60_000) * 60_000 - 3_600_000

export const boom = { type: 'TypeError', message: 'Cannot read 100% of it', traceback: 'at handler' }

/** `at` counts from {@link t0}. */
export const record = (taskId, state, at, fields = {}): CallReport => ({
  taskId,
  source: 'record',
  attempt: 0,
  name: 'add',
  queue: 'celery',
  worker: 'w1',
  state,
  at: t0 + at,
  ...fields,
})

export const event = (taskId, state, at, fields = {}): CallReport => ({
  taskId,
  source: 'event',
  worker: 'py',
  state,
  at: t0 + at,
  ...fields,
})
