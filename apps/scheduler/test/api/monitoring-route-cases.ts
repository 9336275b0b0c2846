import type { RouteCase } from './route-cases.ts'

const json = (body: string) => ({ type: 'application/json', body })

export const monitoringRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  listModelChanges: { good: () => ({ path: '/api/v1/models/model/changes', status: 200 }) },
  getModelLogs: { good: () => ({ path: '/api/v1/models/model/versions/1/logs', status: 200 }) },
  getPredictionLog: { good: () => ({ path: '/api/v1/models/model/log', status: 200 }) },
  startPredictionLog: {
    good: () => ({ path: '/api/v1/models/model/log', status: 200, options: json('{"key":"id"}') }),
    bad: [...notJson, ['an empty sample', 400, json('{"sample":0}')]],
  },
  stopPredictionLog: { good: () => ({ path: '/api/v1/models/model/log', status: 200 }) },
  addLabels: {
    before: async ({ api }) => {
      await api.call('PUT', '/api/v1/models/model/log')
    },
    good: () => ({
      path: '/api/v1/models/model/labels',
      status: 200,
      options: json('{"labels":[{"key":7,"label":1}]}'),
    }),
    bad: [...notJson.slice(0, 4), ['rows without a key', 400, json('{"labels":[{"label":1}]}')]],
  },
  listModelDays: { good: () => ({ path: '/api/v1/models/model/days', status: 200 }) },
  getModelDrift: { good: () => ({ path: '/api/v1/models/model/versions/1/drift', status: 200 }) },
})
