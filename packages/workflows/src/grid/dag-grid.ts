/** The history of a DAG as a grid, and its summary in the list of DAGs. */
import type {
  DagGridQuery,
  DagGridView,
  GridCellsView,
  GridRunView,
  ListedDagView,
} from '@celeriac/contracts'
import { gridLetters, type GridCells, type GridRun, type Instant, type Store } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { findDag, findDagHead } from '../dags/register-document.ts'
import { dagHeadView, listedDagView } from '../dags/views.ts'
import { loadScheduleViews } from '../schedules/schedule-waits.ts'

/** A page of a large DAG has fewer runs, so that its answer stays quick. */
const cellsPerPage = 50_000
const leastRunsPerPage = 10

const instantOf = (iso: string | undefined): Instant | undefined =>
  iso === undefined ? undefined : Date.parse(iso)

/** Throws NOT_FOUND_DAG. */
export async function readDagGrid(idOrName: string, query: DagGridQuery, store: Store): Promise<DagGridView> {
  const { dagId, name, version: newest, plan } = await findDag({ idOrName }, { store })
  const fitting = Math.max(leastRunsPerPage, Math.floor(cellsPerPage / plan.operators.length))
  const [head, now, schedules, backfill] = await Promise.all([
    findDagHead(dagId, store),
    store.readClock(),
    store.listDagSchedules({ dagId, name }),
    store.findBackfillProgress(dagId),
  ])
  const { items: runs, cursor } = await store.listGridRuns({
    dagId,
    limit: Math.min(query.limit, fitting),
    cursor: query.cursor,
    states: query.state,
    from: instantOf(query.from),
    until: instantOf(query.until),
    includeDrafts: query.drafts,
  })
  // Cells are read after their runs, so a finished run never comes with older cells.
  const since = instantOf(query.cells_since) ?? -Infinity
  const changed = runs.filter(({ finishedAt }) => finishedAt === null || finishedAt >= since)
  const cells = await store.findGridCells(changed.map(({ id }) => id))
  const cellsOf = new Map(cells.map((each) => [each.runId, cellsView(each)]))
  const versions: DagGridView['versions'] = []
  for (const version of new Set([newest, ...runs.map(({ dagVersion }) => dagVersion)]))
    versions.push({ version, operators: await store.listOperatorIds({ dagId, version }) })
  return {
    dag: { ...dagHeadView(head), version: newest },
    read_at: isoOf(now),
    schedules: schedules.map(await loadScheduleViews(schedules, store)),
    backfill: backfill && { from: backfill.firstDueAt, to: backfill.lastDueAt, counts: backfill.counts },
    versions,
    items: runs.map((run) => Object.assign(gridRunView(run, now), { cells: cellsOf.get(run.id) })),
    next_cursor: cursor,
  }
}

/** Lists DAGs. With `recent`, each comes with that many runs and with its schedules, from a fixed number of queries. */
export async function listDagViews(
  { recent, ...query }: Parameters<Store['listDags']>[0] & { readonly recent?: number },
  store: Store,
): Promise<{ items: ListedDagView[]; next_cursor: string | null }> {
  const page = await store.listDags(query)
  const items = page.items.map(listedDagView)
  if (recent === undefined) return { items, next_cursor: page.cursor }
  const dagIds = items.map(({ id }) => id)
  const [now, runs, schedules] = await Promise.all([
    store.readClock(),
    store.listRecentRuns({ dagIds, limit: recent }),
    store.listSchedulesOfDags(dagIds),
  ])
  const scheduleView = await loadScheduleViews(schedules, store)
  for (const dag of items) {
    dag.recent_runs = runs.filter(({ dagId }) => dagId === dag.id).map((run) => gridRunView(run, now))
    dag.schedules = schedules.filter(({ dagId }) => dagId === dag.id).map(scheduleView)
  }
  return { items, next_cursor: page.cursor }
}

const gridRunView = (run: GridRun, now: Instant): GridRunView => ({
  id: run.id,
  state: run.state,
  version: run.version,
  dag_version: run.dagVersion,
  at: isoOf(run.at),
  created_at: isoOf(run.createdAt),
  duration_ms: run.startedAt === null ? null : Math.max(0, (run.finishedAt ?? now) - run.startedAt),
  trigger: run.trigger,
  ...(run.isDraft && { is_draft: true }),
  ...(run.isPartial && { is_partial: true }),
  ...(run.supersededBy !== null && { superseded_by: run.supersededBy }),
})

const cellsView = ({ states, durationsMs, details }: GridCells): GridCellsView => ({
  states: states.map((state) => gridLetters[state]).join(''),
  // The clocks of a worker and of the database may differ.
  durations_ms: durationsMs.map((ms) => (ms === null ? null : Math.max(0, ms))),
  details,
})
