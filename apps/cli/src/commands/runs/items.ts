import type { OperatorTaskView } from '@celeriac/contracts/http'
import { operatorTaskStates, type OperatorTaskState } from '@celeriac/core'
import { Option } from 'commander'
import { printResult, type AddCommands } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { attemptText } from '../../output/duration.ts'
import { oneLine } from '../../output/legible.ts'
import { noteOf } from '../../output/run-table.ts'
import { signColumn, stateColumn } from '../../output/state-style.ts'
import { renderTable } from '../../output/table.ts'
import { valueText } from '../../output/wait-lines.ts'
import { withPage, type PageFlags } from '../options.ts'

export const itemsCommand: AddCommands = (program, { io }) => {
  withPage(defineClientCommand(program, 'items', { group: 'Runs', json: 'itemPage' }))
    .description('list the items of a for_each operator, in the order of its list')
    .examples('celeriac items latest train --state failed')
    .argument(...runArgument)
    .argument('<operator>', 'id of the operator')
    .addOption(new Option('--state <state>', 'only items in this state').choices(operatorTaskStates))
    .action(async (given: string, operatorId: string, flags: PageFlags & { state?: OperatorTaskState }) => {
      const client = await connect(flags)
      const { limit, cursor, state } = flags
      const page = await client.listItems(await runIdOf(client, given), operatorId, { limit, cursor, state })
      printResult(io, flags, page, () => itemTable(page.items, io) || 'no items')
      if (flags.json !== true && page.next_cursor !== null) io.out(`more with --cursor ${page.next_cursor}`)
    })
}

const itemTable = (items: readonly OperatorTaskView[], io: Io): string =>
  renderTable<OperatorTaskView>(
    [
      signColumn(io),
      { title: 'item', value: ({ id }) => id, shrinksTo: 16 },
      { title: 'value', value: ({ item }) => valueText(item?.value), shrinksTo: 10 },
      stateColumn(io),
      { title: 'took', align: 'right', value: (item) => attemptText(item, Date.now()) },
      { title: '', value: (item) => oneLine(noteOf(item)), shrinksTo: 8 },
    ],
    items,
    io,
  )
