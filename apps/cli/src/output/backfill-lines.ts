import type { BackfillView, RunView } from '@celeriac/contracts/http'
import type { Io } from '../io.ts'
import { legible } from './legible.ts'
import { renderTable } from './table.ts'

type Item = BackfillView['items'][number]

export const backfillTable = ({ items }: BackfillView, io: Io): string =>
  renderTable<Item>(
    [
      { title: 'due (UTC)', value: (item) => item.due_at.slice(0, 19).replace('T', ' ') },
      { title: 'action', value: (item) => item.action },
      { title: 'state', value: (item) => item.state ?? (item.is_unknown ? 'unknown' : '') },
      { title: 'run', value: (item) => item.run_id ?? '' },
    ],
    items,
    io,
  )

/** What was done or would be, and what is left to do. */
export function backfillSummary(view: BackfillView): string[] {
  const { items, dry_run: isPlan } = view
  if (items.length === 0) return ['no past scheduled times in this range']
  const having = (action: Item['action']): Item[] => items.filter((item) => item.action === action)
  const [made, kept, left] = [having('run').length, having('keep'), having('leave').length]
  const failed = kept.filter(({ state }) => state === 'failed' || state === 'cancelled').length
  const unknown = kept.filter((item) => item.is_unknown).length
  const how = made === 0 ? '' : ` (${view.max_active} at a time, in the pool ${view.pool})`
  return [
    `${view.dag_name} v${view.dag_version}: ${made} ${isPlan ? 'to run' : 'submitted'}${how}, ${kept.length} kept`,
    ...(left > 0 ? [`${left} not started because of a limit; repeat the command to continue`] : []),
    ...(failed > 0 ? [`${failed} did not succeed; --reprocess failed runs them again`] : []),
    ...(unknown > 0
      ? [
          `cannot tell whether ${unknown} ran, because retention has deleted runs of that period; --reprocess unknown runs them`,
        ]
      : []),
    ...(made > 0 && view.holds_aliases
      ? ['new model versions get no alias; --move-aliases changes that']
      : []),
    ...(isPlan && made > 0 ? ['nothing was submitted; run without --plan to start'] : []),
  ]
}

const holdTexts = {
  backfill: 'it comes from a backfill',
  draft: 'it comes from a draft',
  older_due_time: 'a later run has already deployed (a rerun or partial run is as old as its source)',
  serving_mismatch: 'it scores raw rows differently than the DAG did',
} as const

/** Explains each model version that the run registered without changing what is served. */
export const heldVersionLines = ({ held_versions: held = [] }: RunView): string[] =>
  held.map(({ model, version, alias, reason }) =>
    legible(
      `model ${model} v${version} ${alias === null ? 'is not served by default' : `did not become ${alias}`}, because ${holdTexts[reason]}; to serve it: celeriac models promote ${model} --version ${version}`,
    ),
  )
