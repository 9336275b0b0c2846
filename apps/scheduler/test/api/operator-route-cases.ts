import { vi } from 'vitest'
import type { Harness } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const gates = {
  dag: {
    operator_details: {
      broken: { algo_name: 'algo_local_pass_through', retries: 0 },
      yes: { wait: { approval: { role: 'editor' } } },
      no: { wait: { approval: { role: 'editor' } } },
    },
  },
}

/** Starts a run with a failed operator and two approvals, and returns its id. */
export async function startGatedRun(api: Harness): Promise<string> {
  const { body } = await api.call('POST', '/api/v1/runs', {
    type: 'application/yaml',
    body: JSON.stringify(gates),
  })
  await vi.waitFor(
    async () => {
      if ((await api.store.findRunHead(body.id))?.state !== 'running') throw new Error('not started')
    },
    { timeout: 60_000 },
  )
  await api.engine.fail(body.id, 0, 'broken')
  return body.id
}

const json = (body: string) => ({ type: 'application/json', body })

const change = (action: string, status: number, body: string): RouteCase => ({
  good: ({ gatedRunId }) => ({
    path: `/api/v1/runs/${gatedRunId}/operators/${action}`,
    status,
    options: json(body),
  }),
  bad: [
    ['an unknown key', 400, json('{"unknown":1}')],
    ['an attempt that is none', 400, json('{"attempt":0}')],
    ['a control character', 400, json('{"comment":"a\\u0000"}')],
  ],
})

export const operatorRouteCases: Readonly<Record<string, RouteCase>> = {
  getOperator: { good: ({ runId }) => ({ path: `/api/v1/runs/${runId}/operators/a`, status: 200 }) },
  listItems: {
    good: ({ runId }) => ({ path: `/api/v1/runs/${runId}/operators/a/items?state=failed`, status: 200 }),
  },
  listApprovals: { good: () => ({ path: '/api/v1/approvals?limit=1', status: 200 }) },
  skipOperator: change('broken/skip', 202, '{"attempt":1}'),
  approveOperator: change('yes/approve', 200, '{"comment":"fine"}'),
  rejectOperator: change('no/reject', 200, '{"attempt":1}'),
}
