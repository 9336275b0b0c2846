import type { CallOptions } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const json = (body: unknown): CallOptions => ({ type: 'application/json', body: JSON.stringify(body) })

/** The routes of the pools, and of the workers whose slots they share. */
export const poolRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  listWorkers: { good: () => ({ path: '/api/v1/workers', status: 200 }) },
  listPools: { good: () => ({ path: '/api/v1/pools', status: 200 }) },
  importPools: {
    good: () => ({ path: '/api/v1/pools', status: 200, options: json({ xml: '<pool name="spark"/>' }) }),
    bad: [...notJson, ['half of an XML text', 400, json({ xml: '<allocations><pool' })]],
  },
  setPool: {
    good: () => ({ path: '/api/v1/pools/night', status: 200, options: json({ weight: 2 }) }),
    bad: [
      ...notJson,
      ['no weight', 400, json({ weight: 0 })],
      ['half a slot', 400, json({ min_share: 0.5 })],
      ['a negative limit', 400, json({ max_running: -1 })],
    ],
  },
  removePool: {
    before: ({ api }) => api.call('PATCH', '/api/v1/pools/removed', json({})),
    good: () => ({ path: '/api/v1/pools/removed', status: 200 }),
  },
})
