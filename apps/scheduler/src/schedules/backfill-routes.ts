import {
  backfillBodySchema,
  backfillSchema,
  repairBodySchema,
  repairSchema,
  type RepairView,
} from '@celeriac/contracts'
import type { JsonObject } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import { backfill, repair, type BackfillDeps } from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { dagParams } from '../http/path-params.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'
import { withExactParameters } from '../http/exact-parameters.ts'

/** For the audit log: how many runs were made, and for which due times. */
function madeBy(answer: unknown): JsonObject {
  const { data } = backfillSchema.safeParse(answer)
  if (data?.cancelled !== undefined) return { cancelled: data.cancelled }
  const made = data?.dry_run === false ? data.items.filter(({ action }) => action === 'run') : []
  return { runs: made.length, from: made[0]?.due_at ?? null, to: made.at(-1)?.due_at ?? null }
}

export const backfillRoutes: readonly Route<BackfillDeps>[] = [
  defineRoute('POST /api/v1/dags/{id}/backfill', {
    operationId: 'backfillDag',
    tag: 'runs',
    summary: 'Runs a DAG for past due times that have no run, or cancels such runs.',
    description:
      'Safe to repeat. The due times are those of its schedule, or of `when`. Runs use the pool of the DAG, or else `backfill`.',
    access: 'editor',
    ownership: 'dag',
    audit: {
      action: 'dag.backfill',
      text: 'a backfill was planned or submitted',
      target: ({ id }) => id,
      details: madeBy,
    },
    params: dagParams,
    body: jsonBody(backfillBodySchema, { maxBytes: 262_144, revise: withExactParameters }),
    answers: {
      200: { description: 'The outcome, or planned outcome, for each due time', schema: backfillSchema },
    },
    errors: [
      'NOT_FOUND_DAG',
      'CONFLICT_DAG_ARCHIVED',
      'NOT_FOUND_SCHEDULE',
      'NOT_FOUND_OPERATOR',
      'CONFLICT_OUTPUTS_UNAVAILABLE',
      'VALIDATION_DATASET_MISSING',
      'VALIDATION_PARAMETERS_INVALID',
      'VALIDATION_SCHEDULE_INVALID',
      'LIMIT_OPEN_RUNS',
    ],
    takesWork: true,
    examples: {
      BackfillBody: { from: '2024-01-01', to: '2024-01-01', when: { cron: '0 2 * * *' }, dry_run: true },
      Backfill: {
        dag_name: 'credit-default',
        dag_version: 1,
        pool: 'backfill',
        max_active: 4,
        dry_run: true,
        items: [
          {
            due_at: '2024-01-01T02:00:00.000Z',
            interval_start: '2023-12-31T02:00:00.000Z',
            action: 'run',
            run_id: null,
            state: null,
            is_backfill: false,
          },
        ],
      },
    },
    handle: ({ params, body, caller }, deps) =>
      ok(backfill({ idOrName: params.id, submittedBy: nameOf(caller), ...body }, deps)),
  }),
  defineRoute('POST /api/v1/repairs', {
    operationId: 'repairRuns',
    tag: 'runs',
    reads: 'in_handler',
    summary: 'Repeats the runs whose sources have changed, each after its sources.',
    description: 'Safe to repeat. One request makes up to 1,000 runs, which count as a backfill.',
    access: 'editor',
    ownership: 'in_handler',
    audit: {
      action: 'run.repair',
      text: 'outdated runs were repeated',
      isChange: ({ dry_run: isPlan }) => isPlan !== true,
      target: () => 'repair',
      details: (answer) => ({ runs: (answer as RepairView).items.flatMap(({ new_run_id: id }) => id ?? []) }),
    },
    body: jsonBody(repairBodySchema),
    answers: { 200: { description: 'The outcome, or planned outcome, for each run', schema: repairSchema } },
    errors: ['NOT_FOUND_SCHEDULE'],
    takesWork: true,
    examples: {
      RepairBody: { schedule: 'report', dry_run: true },
      Repair: { dry_run: true, items: [], has_more: false },
    },
    handle: ({ body, caller }, deps) => ok(repair({ ...body, submittedBy: nameOf(caller) }, deps)),
  }),
]
