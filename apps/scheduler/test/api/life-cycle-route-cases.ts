import { maxProjectBytes } from '../../src/dags/life-cycle-routes.ts'
import type { CallOptions } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const json = (body: unknown): CallOptions => ({ type: 'application/json', body: JSON.stringify(body) })
const sourceOf = (name: string) => `{ name: ${name}, dag: { operator_details: { a: { wait: 1s } } } }`
const project = { project: 'routes', documents: [{ file: 'applied.yaml', source: sourceOf('applied') }] }

const archived =
  (name: string): NonNullable<RouteCase['before']> =>
  async ({ api }) => {
    await api.call('POST', '/api/v1/dags', json({ source: sourceOf(name) }))
    return api.call('POST', `/api/v1/dags/${name}/archive`)
  }

export const lifeCycleRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  applyDags: {
    good: () => ({ path: '/api/v1/applies', status: 200, options: json(project) }),
    bad: [
      ...notJson.filter(([, status]) => status !== 413),
      ['too much', 413, { type: 'application/json', body: ' '.repeat(maxProjectBytes + 1) }],
      ['no project', 400, json({ documents: [] })],
    ],
  },
  renameDag: {
    before: archived('to-rename'),
    good: () => ({ path: '/api/v1/dags/to-rename/rename', status: 200, options: json({ name: 'renamed' }) }),
    bad: [...notJson, ['no name', 400, json({ name: '' })]],
  },
  archiveDag: {
    before: archived('to-archive'),
    good: () => ({ path: '/api/v1/dags/to-archive/archive', status: 200, options: json({}) }),
    bad: [...notJson, ['an unknown field', 400, json({ hard: true })]],
  },
  restoreDag: {
    before: archived('to-restore'),
    good: () => ({ path: '/api/v1/dags/to-restore/restore', status: 200 }),
  },
  deleteDag: { before: archived('to-delete'), good: () => ({ path: '/api/v1/dags/to-delete', status: 200 }) },
})
