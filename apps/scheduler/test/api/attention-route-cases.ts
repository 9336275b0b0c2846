import type { Harness } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const json = (body: string) => ({ type: 'application/json', body })

/** Returns the id of an item of the attention list. */
export async function causeAttention(api: Harness): Promise<string> {
  await api.call('PATCH', '/api/v1/pools/stopped', json('{"max_running":0}'))
  const { items } = (await api.call('GET', '/api/v1/attention')).body
  return items.find(({ subject }) => subject === 'stopped')?.id
}

export const attentionRouteCases = (notJson: NonNullable<RouteCase['bad']>): Record<string, RouteCase> => ({
  acknowledgeItem: {
    good: ({ itemId }) => ({
      path: `/api/v1/attention/${itemId}/acknowledgement`,
      status: 200,
      options: json('{"note":"known"}'),
    }),
    bad: notJson,
  },
  undoAcknowledgement: {
    good: ({ itemId }) => ({ path: `/api/v1/attention/${itemId}/acknowledgement`, status: 200 }),
  },
  getDatasetReaders: { good: () => ({ path: '/api/v1/datasets/40/readers', status: 200 }) },
  getAttention: { good: () => ({ path: '/api/v1/attention?days=30', status: 200 }) },
})
