import { newId } from '@celeriac/runtime'
import { type CallOptions, type Harness } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const json = (body: string): CallOptions => ({ type: 'application/json', body })

/** Makes the schedule `held`, which waits for a due time whose run could not start. */
export async function holdSchedule(api: Harness): Promise<void> {
  const body = '{"when":{"every":"1h","after":"previous"},"target":{"dag":"nowhere"}}'
  await api.call('PUT', '/api/v1/schedules/held', json(body))
  const schedule = (await api.store.findSchedule('held'))!
  await api.store.fireSchedule({
    schedule,
    cause: 'due',
    due: [{ id: newId(), dueAt: schedule.createdAt }],
    missed: null,
    nextDueAt: schedule.nextDueAt,
    start: { kind: 'refused', code: 'NOT_FOUND_DAG', message: 'there is no DAG nowhere' },
  })
}

export const scheduleRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  listSchedules: { good: () => ({ path: '/api/v1/schedules?limit=1', status: 200 }) },
  getDagGrid: { good: () => ({ path: '/api/v1/dags/world/grid?limit=5', status: 200 }) },
  changeRuns: {
    good: ({ runId }) => ({
      path: '/api/v1/run-changes',
      status: 200,
      options: json(JSON.stringify({ action: 'rerun', runs: [runId] })),
    }),
    bad: [...notJson, ['no runs', 400, json('{"action":"cancel","runs":[]}')]],
  },
  repairRuns: {
    good: () => ({ path: '/api/v1/repairs', status: 200, options: json('{}') }),
    bad: [...notJson, ['an unknown schedule', 404, json('{"schedule":"nowhere"}')]],
  },
  createSchedule: {
    good: () => ({
      path: '/api/v1/schedules',
      status: 201,
      options: json(JSON.stringify({ name: newId(), when: { every: '1h' }, target: { dag: 'world' } })),
    }),
    bad: [
      ...notJson,
      ['nothing', 415, {}],
      ['no name', 400, json('{"when":{"every":"1h"},"target":{"dag":"world"}}')],
      ['a cron expression that is none', 400, json('{"name":"x","when":{"cron":"x"},"target":{"dag":"a"}}')],
      ['two targets', 400, json('{"name":"x","when":{"every":"1h"},"target":{"dag":"a","task":"b"}}')],
      [
        'arguments that are nested too deep',
        400,
        json(
          `{"name":"x","when":{"every":9},"target":{"task":"a","args":${'['.repeat(9_000)}${']'.repeat(9_000)}}}`,
        ),
      ],
      [
        'arguments that are too large',
        400,
        json(`{"name":"x","when":{"every":9},"target":{"task":"a","args":["${'x'.repeat(70_000)}"]}}`),
      ],
      [
        'no due time',
        422,
        json('{"name":"x","when":{"every":9},"target":{"dag":"a"},"end_at":"2020-01-01T00:00:00Z"}'),
      ],
    ],
  },
  getSchedule: { good: () => ({ path: '/api/v1/schedules/scheduled', status: 200 }) },
  putSchedule: {
    good: () => ({
      path: '/api/v1/schedules/put',
      status: 200,
      options: json('{"when":{"every":"1h"},"target":{"task":"tasks.add"}}'),
    }),
    bad: [...notJson, ['no target', 400, json('{"when":{"every":"1h"}}')]],
  },
  patchSchedule: {
    good: () => ({ path: '/api/v1/schedules/scheduled', status: 200, options: json('{"enabled":false}') }),
    bad: [...notJson, ['times of the document', 409, json('{"when":{"every":"1h"}}')]],
  },
  deleteSchedule: { good: () => ({ path: '/api/v1/schedules/removed', status: 200 }) },
  triggerSchedule: { good: () => ({ path: '/api/v1/schedules/scheduled/trigger', status: 202 }) },
  dismissMissingIntervals: { good: () => ({ path: '/api/v1/schedules/held/dismiss', status: 200 }) },
  releaseSchedule: { good: () => ({ path: '/api/v1/schedules/held/release', status: 200 }) },
  listFirings: { good: () => ({ path: '/api/v1/schedules/scheduled/firings', status: 200 }) },
})
