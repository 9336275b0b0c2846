import type { CallOptions } from './api-harness.ts'
import type { RouteCase, World } from './route-cases.ts'

const json = (body: unknown): CallOptions => ({ type: 'application/json', body: JSON.stringify(body) })
const path = '/api/v1/teams/spare'
const before = ({ api }: World) => api.call('PUT', path)

export const teamRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  listTeams: { good: () => ({ path: '/api/v1/teams', status: 200 }) },
  addTeam: { good: () => ({ path, status: 200 }), bad: [['privacy as text', 400, json({ private: 'yes' })]] },
  grantTeamRole: {
    before,
    good: () => ({ path: `${path}/members/changed`, status: 200, options: json({ role: 'editor' }) }),
    bad: notJson,
  },
  revokeTeamRole: { before, good: () => ({ path: `${path}/members/changed`, status: 200 }) },
  moveToTeam: {
    good: () => ({
      path: '/api/v1/teams/default/moves',
      status: 200,
      options: json({ objects: [{ kind: 'queue', name: 'celery' }] }),
    }),
    bad: [...notJson, ['a shared pool', 400, json({ objects: [{ kind: 'pool', name: 'backfill' }] })]],
  },
  removeTeam: { before, good: () => ({ path, status: 200 }) },
})
