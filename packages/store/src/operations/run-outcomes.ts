import type { JsonObject, PlanOperator, RunOutcome } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'
import { runHeadColumns, toRunHead, type RunHeadRow } from './run-head.ts'

const cacheHits: Statement = {
  name: 'count_cache_hits',
  text: `
    select run_id, count(*)::int as hits from operator_tasks
    where run_id = any($1::uuid[]) and item is null and result -> 'reuse' ->> 'kind' = 'hit' group by run_id`,
}

export const countCacheHits: Operation<'countCacheHits'> = async (database, runIds) => {
  if (runIds.length === 0) return new Map()
  const rows = await database.call<{ run_id: string; hits: number }>(cacheHits, [runIds])
  return new Map(rows.map(({ run_id: runId, hits }) => [runId, hits]))
}

const outcomes: Statement = {
  name: 'find_run_outcomes',
  text: `
    select ${runHeadColumns}, v.operator_count, v.origin ->> 'commit' as git_commit,
      (
        select coalesce(jsonb_object_agg(t.ordinal, jsonb_build_array(
          t.result -> 'metrics', t.result -> 'values' ->> 'positive_label',
          jsonb_path_query_array(t.result, '$.warnings[*].code')
        )), '{}') from operator_tasks t
        where t.run_id = r.id and t.ordinal >= v.operator_count - $2 and t.ordinal < v.operator_count
          and t.state = 'succeeded'
      ) as metrics,
      (
        select coalesce(json_agg(json_build_object('name', m.name, 'version', m.version)), '[]')
        from model_versions m where m.run_id = r.id
      ) as models
    from runs r cross join lateral (
      select operator_count, origin from dag_versions where dag_id = r.dag_id and version = r.dag_version limit 1
    ) v
    where r.id = any($1::uuid[])`,
}

interface OutcomeRow extends RunHeadRow, Pick<RunOutcome, 'models'> {
  readonly operator_count: number
  readonly git_commit: string | null
  readonly metrics: Readonly<
    Record<
      string,
      readonly [
        metrics: JsonObject | null,
        positiveLabel: string | null,
        warningCodes: readonly string[] | null,
      ]
    >
  >
}

/** Each training has a version of its own, so the engine's cache of plans would only be flushed by reading through it. */
const lastOperators: Statement = {
  name: 'find_last_operators',
  text: `
    select w.dag_id, w.version, (
      select jsonb_path_query_array(
        v.plan, '$.operators[$first to last]', jsonb_build_object('first', greatest(0, v.operator_count - $3))
      )
      from dag_versions v where v.dag_id = w.dag_id and v.version = w.version
    ) as operators
    from unnest($1::uuid[], $2::int[]) as w(dag_id, version)`,
}

interface VersionRow {
  readonly dag_id: string
  readonly version: number
  readonly operators: readonly PlanOperator[] | null
}

export const findRunOutcomes: Operation<'findRunOutcomes'> = async (database, { runIds, maxOperators }) => {
  if (runIds.length === 0) return new Map()
  const rows = await database.call<OutcomeRow>(outcomes, [runIds, maxOperators])
  const wanted = [...new Map(rows.map((row) => [`${row.dag_id}/${row.dag_version}`, row])).values()]
  const versions = await database.call<VersionRow>(lastOperators, [
    wanted.map((row) => row.dag_id),
    wanted.map((row) => row.dag_version),
    maxOperators,
  ])
  const plans = new Map(versions.map((row) => [`${row.dag_id}/${row.version}`, row.operators]))
  const toOutcome = (row: OutcomeRow): RunOutcome => ({
    head: toRunHead(row),
    operators: (plans.get(`${row.dag_id}/${row.dag_version}`) ?? []).map((operator) => {
      const [metrics, positiveLabel = null, warningCodes] = row.metrics[operator.ordinal] ?? []
      return {
        operator,
        metrics: metrics ?? {},
        ...(positiveLabel !== null && { positiveLabel }),
        ...(warningCodes?.length ? { warningCodes } : {}),
      }
    }),
    operatorCount: row.operator_count,
    ...(row.git_commit !== null && { commit: row.git_commit }),
    models: row.models,
  })
  return new Map(rows.map((row) => [row.id, toOutcome(row)]))
}
