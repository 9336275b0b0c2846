/** Columns, search and order of the table of experiments. They work on the runs that the page has loaded. */
import type { ExperimentPageView, ExperimentView } from '@celeriac/contracts/http'
import { findLeaders, groupByLabel, hasMixedLabels, measuredLabel, metricRank } from '@celeriac/core'
import type { Sort } from '../../ui/table.tsx'

export type Cell = string | number | boolean | null | undefined

export interface ValueColumn {
  /** `metrics.KEY` or `parameters.KEY`, as in the address and in the exported file. */
  readonly id: string
  readonly kind: 'metrics' | 'parameters'
  readonly key: string
  readonly name: string
  readonly operator: string | null
  readonly better: 'higher' | 'lower' | null
  readonly isTelling: boolean
}

export const listColumns = ({ metrics, parameters }: ExperimentPageView): ValueColumn[] => [
  ...metrics.map((column) => ({
    ...column,
    id: `metrics.${column.key}`,
    kind: 'metrics' as const,
    isTelling: metricRank(column.name) === 0,
  })),
  ...parameters.map(({ differs, ...column }) => ({
    ...column,
    id: `parameters.${column.key}`,
    kind: 'parameters' as const,
    better: null,
    isTelling: differs,
  })),
]

export const readCell = (run: ExperimentView, { kind, key }: ValueColumn): Cell =>
  Object.hasOwn(run[kind], key) ? run[kind][key] : undefined

export const readLabel = (run: ExperimentView, column: ValueColumn | undefined): string | undefined =>
  column?.kind === 'metrics' ? measuredLabel(column.name, run.positive_labels?.[column.key]) : undefined

/** The scores that most runs have, and the parameters that vary most among the runs of one DAG. */
export function chooseUsualColumns(columns: readonly ValueColumn[], runs: readonly ExperimentView[]) {
  const runsWith = (column: ValueColumn) => runs.filter((run) => readCell(run, column) !== undefined)
  const metrics = columns.filter(({ kind }) => kind === 'metrics')
  const scores = metrics.filter(({ isTelling }) => isTelling)
  // Only DAGs with scores count, or the dates of a daily job would crowd out the parameters of models.
  const scored = new Set(scores.flatMap(runsWith).map((run) => run.dag_id))
  const coverage = (column: ValueColumn): number => runsWith(column).length
  function variety(column: ValueColumn): number {
    if (column.name === 'algorithm') return Infinity
    const having = runsWith(column).filter((run) => scored.size === 0 || scored.has(run.dag_id))
    const values = new Set(having.map((run) => `${run.dag_id} ${String(readCell(run, column))}`))
    return values.size - new Set(having.map((run) => run.dag_id)).size
  }
  const choose = (candidates: readonly ValueColumn[], weigh: typeof coverage): ValueColumn[] =>
    candidates
      .map((column) => ({ column, weight: weigh(column) }))
      .filter(({ weight }) => weight > 0)
      .toSorted((a, b) => b.weight - a.weight)
      .slice(0, 3)
      .map(({ column }) => column)
  const parameters = columns.filter(({ kind, isTelling }) => kind === 'parameters' && isTelling)
  const chosen = new Set([
    ...choose(scores.length > 0 ? scores : metrics, coverage),
    ...choose(parameters, variety),
  ])
  return columns.filter((column) => chosen.has(column))
}

const comparisons: Readonly<Record<string, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
  '=': (order) => order === 0,
  '!=': (order) => order !== 0,
}

const collator = new Intl.Collator('en', { numeric: true })
const compareCells = (a: Cell, b: Cell): number =>
  typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b))

/** Scores get the same number of decimals, so that they line up. */
export const hasFourDecimals = ({ better }: ValueColumn, value: number): boolean =>
  better !== null && (value === 0 || (Math.abs(value) >= 0.01 && Math.abs(value) <= 1))

function roundAsShown(column: ValueColumn, value: number): number {
  if (hasFourDecimals(column, value)) return Number(value.toFixed(4))
  return Math.abs(value) >= 1_000 ? Math.round(value) : Number(value.toPrecision(4))
}

/** Prefers the exact spelling. Parameters come last, and take precedence over a metric of the same name. */
function findColumns(columns: readonly ValueColumn[], name: string): readonly ValueColumn[] {
  for (const fold of [(text: string) => text, (text: string) => text.toLowerCase()]) {
    const named = columns.findLast(({ id, key }) => fold(id) === fold(name) || fold(key) === fold(name))
    const meant = named === undefined ? columns.filter((column) => fold(column.name) === fold(name)) : [named]
    if (meant.length > 0) return meant
  }
  return []
}

const textOf = (run: ExperimentView): string =>
  [
    run.id,
    run.dag_name,
    run.submitted_by,
    run.note,
    ...(run.tags ?? []),
    ...run.models.map(({ name }) => name),
    ...Object.values(run.parameters),
  ]
    .join('\n')
    .toLowerCase()

/** Keeps the runs that match every word, and every comparison such as `auc > 0.8`. Also names the unknown columns. */
export function searchRuns(runs: readonly ExperimentView[], columns: readonly ValueColumn[], search: string) {
  const unknown: string[] = []
  const terms = search.replaceAll(/\s*([<>!]?=|[<>])\s*/g, '$1').split(/\s+/)
  const tests = terms.map((term): ((run: ExperimentView) => boolean) => {
    const [, name, sign = '', text = ''] = /^(.+?)([<>!]?=|[<>])(.*)$/.exec(term) ?? []
    if (name === undefined) return (run) => term === '' || textOf(run).includes(term.toLowerCase())
    const meant = findColumns(columns, name)
    if (meant.length === 0) unknown.push(name)
    const wanted = Number.isNaN(Number(text)) ? text : Number(text)
    const holds = (cell: Cell, column: ValueColumn): boolean => {
      if (cell === undefined) return false
      // A metric also equals the rounded value that the table shows.
      const isMetric = column.kind === 'metrics' && typeof cell === 'number'
      if (isMetric && ['=', '!='].includes(sign) && roundAsShown(column, cell) === wanted) return sign === '='
      return comparisons[sign]?.(compareCells(cell, typeof cell === 'number' ? wanted : text)) === true
    }
    return (run) => text === '' || meant.some((column) => holds(readCell(run, column), column))
  })
  return { found: runs.filter((run) => tests.every((test) => test(run))), unknown }
}

export const durationOf = ({ started_at: from, finished_at: to }: ExperimentView): number | undefined =>
  from === null || to === null ? undefined : Date.parse(to) - Date.parse(from)

const fixedCells = new Map<string, (run: ExperimentView) => Cell>([
  ['run', (run) => `${run.dag_name} ${run.dag_version}`],
  ['created', (run) => Date.parse(run.created_at)],
  ['took', durationOf],
  ['model', ({ models: [first] }) => first && `${first.name} ${first.version}`],
])

/** Runs without a value come last in both directions. Each positive label is ranked by itself. */
export function sortRuns(runs: readonly ExperimentView[], columns: readonly ValueColumn[], sort: Sort) {
  const column = columns.find(({ id }) => id === sort.key)
  const read =
    column === undefined ? fixedCells.get(sort.key) : (run: ExperimentView) => readCell(run, column)
  const sorted = runs.toSorted((one, other) => {
    const [a, b] = [read?.(one), read?.(other)]
    if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined)
    return compareCells(a, b) * (sort.isDescending ? -1 : 1)
  })
  return groupByLabel(sorted, (run) => readLabel(run, column)).flat()
}

/** The values that get a star among the sound runs with this positive label. */
export function findBest(
  runs: readonly ExperimentView[],
  column: ValueColumn,
  label?: string,
): ReadonlySet<number> {
  if (column.better === null) return new Set()
  const isMixed = hasMixedLabels(runs.map((run) => readLabel(run, column)))
  const scores = runs
    .filter((run) => !isDoubtful(run, column))
    .filter((run) => !isMixed || readLabel(run, column) === label)
    .flatMap((run) => {
      const value = readCell(run, column)
      return typeof value === 'number' ? [{ value, margin: run.margins?.[column.key] }] : []
    })
  return findLeaders(scores, column.better === 'higher')
}

export const isDoubtful = (run: ExperimentView, { key }: ValueColumn): boolean =>
  run.doubtful_metrics?.includes(key) ?? run.doubts !== undefined
