import type { RunSummaryView, runsQuerySchema } from '@celeriac/contracts'
import type { Page, RunAnnotations, RunListQuery, RunSummary, Store } from '@celeriac/core'
import type { z } from 'zod'
import { findDag } from '../dags/register-document.ts'
import { runSummaryView } from './views.ts'

type RunsQuery = z.output<typeof runsQuerySchema>
type Deps = { readonly store: Store }

/** Throws NOT_FOUND_DAG if `dag` names none. */
export async function findRuns(query: Omit<RunsQuery, 'counts'>, deps: Deps): Promise<Page<RunSummary>> {
  const { dag, from, until } = query
  const filters = {
    limit: query.limit,
    cursor: query.cursor,
    states: query.state,
    idPrefix: query.id_prefix,
    submittedBy: query.submitted_by,
    parentId: query.parent,
    dagId: dag === undefined ? undefined : (await findDag({ idOrName: dag }, deps)).dagId,
    dagSearch: query.dag_search,
    tags: query.tag,
    team: query.team,
    from: from === undefined ? undefined : Date.parse(from),
    until: until === undefined ? undefined : Date.parse(until),
  }
  const given = Object.entries(filters).filter(([, value]) => value !== undefined)
  return deps.store.listRuns(Object.fromEntries(given) as unknown as RunListQuery)
}

export const listedRunView = (run: RunSummary, annotations: RunAnnotations | undefined): RunSummaryView => ({
  ...runSummaryView(run),
  ...(run.dueAt !== undefined && { due_at: run.dueAt }),
  ...(run.isDraft && { is_draft: true }),
  ...(run.isDryRun && { is_dry_run: true }),
  ...(run.isPartial && { is_partial: true }),
  ...(annotations !== undefined && annotations.tags.length > 0 && { tags: annotations.tags }),
})

/** A page of runs with their tags. The number of queries does not depend on the number of runs. */
export async function listRuns(query: RunsQuery, deps: Deps) {
  const { store } = deps
  const { items, cursor } = await findRuns(query, deps)
  const ids = items.map(({ id }) => id)
  const [annotations, counts, hits, placed] = await Promise.all([
    store.findRunAnnotations(ids),
    query.counts ? store.countOperatorTasks(ids) : null,
    query.counts ? store.countCacheHits(ids) : null,
    query.counts ? store.findGridRuns(ids) : [],
  ])
  const marks = new Map(
    placed.map(({ id, trigger, supersededBy }) => [
      id,
      {
        ...(trigger === 'backfill' && { is_backfill: true }),
        ...(supersededBy !== null && { superseded_by: supersededBy }),
      },
    ]),
  )
  const view = (run: RunSummary): RunSummaryView => ({
    ...listedRunView(run, annotations.get(run.id)),
    ...marks.get(run.id),
    ...(counts && { operator_counts: counts.get(run.id) ?? {} }),
    ...(hits?.has(run.id) === true && { cached_operators: hits.get(run.id) }),
  })
  return { items: items.map(view), next_cursor: cursor }
}
