import { describe, expect, test } from 'vitest'
import { plainTaskView } from '../src/plain-task-view.ts'

describe('a plain task', () => {
  const view = (status: string, meta: object) =>
    plainTaskView({ taskId: 't', status, meta: JSON.stringify(meta) })

  test('that succeeded has a value', () => {
    expect(view('SUCCESS', { result: 5, date_done: '2026-11-21T10:00:00.5' })).toMatchObject({
      state: 'SUCCESS',
      result: { value: 5 },
      error: null,
      run_id: null,
      finished_at: '2026-11-21T10:00:00.500Z',
      progress: { percent: 100 },
    })
  })

  test('that failed has an error in Celery’s words', () => {
    const result = { exc_type: 'ValueError', exc_message: ['no', 3], exc_module: 'builtins' }
    expect(view('FAILURE', { result, traceback: 'Traceback' }).error).toMatchObject({
      message: 'ValueError: no, 3',
      traceback: 'Traceback',
    })
  })

  test('with a state of its own makes progress', () => {
    expect(view('RENDERING', { result: { current: 1, total: 4 } })).toMatchObject({
      state: 'PROGRESS',
      progress: { n: 1, total: 4, percent: 25, message: 'RENDERING' },
    })
    expect(view('PROGRESS', { result: 'half' })).toMatchObject({
      state: 'PROGRESS',
      progress: { percent: 0 },
    })
  })

  test('whose result is no JSON is still shown', () => {
    expect(plainTaskView({ taskId: 't', status: 'STARTED', meta: '{' }).state).toBe('STARTED')
  })
})
