import { withEvents } from '@celeriac/client'
import type { OperatorChangeView, RunEventView } from '@celeriac/contracts/http'
import { describe, expect, it } from 'vitest'
import { endOf, saysMoreNow } from '../../src/run/run-changes.ts'
import { anOperator, aRun, at } from './an-operator.ts'

const changed = (given: Partial<OperatorChangeView> & { readonly id: string }): RunEventView => ({
  event: 'operator',
  id: '1-1',
  data: {
    state: 'running',
    attempt: 1,
    worker: null,
    ready_at: null,
    started_at: null,
    finished_at: null,
    retry_at: null,
    progress: null,
    metrics: {},
    skipped: null,
    error: null,
    ...given,
  },
})

describe('a run that is told of changes', () => {
  const run = aRun([anOperator({ id: 'a', state: 'running' }), anOperator({ id: 'b', state: 'pending' })])

  it('changes the operator that was named and keeps the others as they are', () => {
    const next = withEvents(run, [changed({ id: 'a', state: 'succeeded', finished_at: at(3) })])
    expect(next.operators[0]?.state).toBe('succeeded')
    expect(next.operators[1]).toBe(run.operators[1])
  })

  it('begins anew with a snapshot, whatever was told before', () => {
    const snapshot = aRun([anOperator({ id: 'a', state: 'failed' })], { version: 7 })
    const events: RunEventView[] = [changed({ id: 'a' }), { event: 'snapshot', id: '7-1', data: snapshot }]
    expect(withEvents(run, events)).toEqual(snapshot)
  })

  it('keeps the traceback that events leave out', () => {
    const error = { code: 'TASK_FAILED', message: 'no', exc_type: null }
    const before = aRun([anOperator({ id: 'a', error: { ...error, traceback: 'line 1', details: {} } })])
    const next = withEvents(before, [changed({ id: 'a', state: 'failed', error })])
    expect(next.operators[0]?.error?.traceback).toBe('line 1')
  })

  it('is to be read again once there can be outputs or attempts', () => {
    expect(saysMoreNow([changed({ id: 'a' })])).toBe(false)
    expect(saysMoreNow([changed({ id: 'a', state: 'succeeded' })])).toBe(true)
  })

  it('knows when an attempt ended that waits to be tried again', () => {
    const attempt = { attempt: 1, outcome: 'failed' as const, started_at: at(1), finished_at: at(2) }
    const attempts = [{ ...attempt, worker: null, error: null }]
    expect(endOf(anOperator({ id: 'a', state: 'retry_wait', attempts }))).toBe(at(2))
  })
})

it('ends an operator that was skipped after a failure when it failed', () => {
  const failure = {
    attempt: 1,
    outcome: 'failed',
    worker: null,
    error: null,
    started_at: at(0),
    finished_at: at(5),
  } as const
  const skipped = anOperator({ id: 'a', state: 'skipped', started_at: at(0), finished_at: at(900) })
  expect(endOf({ ...skipped, skipped_by: 'ada', attempts: [failure] })).toBe(at(5))
  expect(endOf(skipped)).toBe(at(900))
})
