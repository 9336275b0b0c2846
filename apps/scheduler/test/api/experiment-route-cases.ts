import type { CallOptions } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const json = (body: unknown): CallOptions => ({ type: 'application/json', body: JSON.stringify(body) })

/** The routes of the table of experiments, and of tags and notes. */
export const experimentRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  listExperiments: { good: () => ({ path: '/api/v1/experiments?limit=5', status: 200 }) },
  getRunAnnotations: { good: ({ runId }) => ({ path: `/api/v1/runs/${runId}/annotations`, status: 200 }) },
  annotateRun: {
    good: ({ runId }) => ({
      path: `/api/v1/runs/${runId}/annotations`,
      status: 200,
      options: json({ add_tags: ['baseline'], note: 'first\nsecond' }),
    }),
    bad: [
      ...notJson,
      ['a tag with a comma', 400, json({ add_tags: ['a,b'] })],
      ['a tag with a blank', 400, json({ add_tags: ['a b'] })],
      ['a note with NUL', 400, json({ note: 'a\0b' })],
    ],
  },
})
