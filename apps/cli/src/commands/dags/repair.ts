import type { RepairView } from '@celeriac/contracts/http'
import { usageFault } from '../../cli-fault.ts'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { askYesOrNo } from '../../client/confirm.ts'
import { connect } from '../../client/connect.ts'
import { isTyped } from '../../client/read-secret.ts'
import { defineClientCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { formatDueTime } from '../../output/backfill-lines.ts'
import { oneLine } from '../../output/legible.ts'
import { describeLaterWrites } from '../../output/plan-table.ts'
import { renderTable } from '../../output/table.ts'

type Item = RepairView['items'][number]

interface RepairFlags extends RemoteFlags {
  readonly plan?: boolean
  readonly yes?: boolean
}

export const repairCommand: AddCommands = (program, { io, end }) => {
  defineClientCommand(program, 'repair', { group: 'Runs', json: 'repair' })
    .description('repeat the runs whose sources have changed, each after its sources')
    .examples('celeriac repair --plan', 'celeriac repair report')
    .jsonNote('Also printed when some runs are refused (exit code 1).')
    .argument('[schedule]', 'repair only the chain through this schedule')
    .option('--plan', 'dry run: show what would run')
    .option('-y, --yes', 'do not ask if a DAG appends rows or may overwrite newer data')
    .action(async (schedule: string | undefined, flags: RepairFlags) => {
      const client = await connect(flags)
      let view = await client.repairRuns({ schedule, dry_run: true }, { timeoutMs: null })
      const risks = view.items.flatMap(describeRisks)
      for (const risk of risks) io.err(oneLine(`warning: ${risk}`))
      if (flags.plan !== true && view.items.length > 0) {
        if (risks.length > 0 && flags.yes !== true) await confirmRisks()
        view = await client.repairRuns({ schedule }, { timeoutMs: null })
      }
      printResult(io, flags, view, () => describeRepair(view, io))
      if (view.items.some(({ refusal }) => refusal !== undefined)) end('runFailed')
    })
}

const describeRisks = ({ dag_name: dag, effects = [] }: Item): string[] =>
  [
    ...effects.flatMap(({ operator_id: id, target, appends }) =>
      appends
        ? `${id} appends its rows again (${target}); delete the old ones first, unless the DAG does`
        : [],
    ),
    ...describeLaterWrites(effects),
  ].map((risk) => `in ${dag}, ${risk}`)

async function confirmRisks(): Promise<void> {
  if (!isTyped())
    throw usageFault('nothing was started; see the runs with --plan, and pass --yes to accept the warnings')
  if (!(await askYesOrNo('repeat the runs in spite of that'))) throw usageFault('nothing was started')
}

function describeRepair({ items, dry_run: isPlan, has_more: hasMore }: RepairView, io: Io): string[] {
  if (items.length === 0) return ['no run is outdated']
  const table = renderTable<Item>(
    [
      { title: 'DAG', value: (item) => item.dag_name },
      { title: 'due', value: (item) => formatDueTime(item.due_at) },
      {
        title: isPlan ? 'outdated run' : 'new run',
        value: (item) => (isPlan ? item.run_id : (item.new_run_id ?? '')),
      },
      { title: 'note', value: (item) => item.refusal ?? '', shrinksTo: 20 },
    ],
    items,
    io,
  )
  const count = items.filter(({ refusal }) => refusal === undefined).length
  return [
    table,
    `${count} ${isPlan ? 'to repeat' : 'submitted'}, each after its sources${count < items.length ? `; ${items.length - count} refused` : ''}`,
    ...(hasMore ? ['more are outdated than one repair takes; repeat the command to continue'] : []),
    ...(isPlan ? ['nothing was submitted; run without --plan to start'] : []),
  ]
}
